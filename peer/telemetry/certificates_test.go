package telemetry

import (
	"path/filepath"
	"testing"

	"hearsay/internal/testkit"
)

func TestCertificatesAreReadAsTheyAreSaved(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "certificate")
	key := filepath.Join(t.TempDir(), "key")
	issue(t, "peer", certificate, key)
	keys := testkit.SavedFiles(t, testkit.FileText(t, key))
	for form, path := range testkit.SavedFiles(t, testkit.FileText(t, certificate)) {
		env := map[string]string{
			"OTEL_EXPORTER_OTLP_CERTIFICATE":        path,
			"OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE": path,
			"OTEL_EXPORTER_OTLP_CLIENT_KEY":         keys[form],
		}
		c := readCertificates(func(name string) string { return env[name] }, "TRACES")
		if c.authorities == nil || c.client.pair == nil {
			t.Errorf("%s: %v, %v", form, c.authorityErr, c.client.problem())
		}
	}
}
