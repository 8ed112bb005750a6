# Entry point, command, user and ports as in the published otel/opentelemetry-collector-contrib.
FROM scratch
USER 10001:10001
EXPOSE 4317 4318 55679
ENTRYPOINT ["/otelcol-contrib"]
CMD ["--config", "/etc/otelcol-contrib/config.yaml"]
COPY . /
