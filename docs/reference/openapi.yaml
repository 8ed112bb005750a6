openapi: 3.1.0
info:
  title: Hearsay peer
  version: "1"
  description: |
    The HTTP API of one peer. http.md has the details.

    It is served by TCP and on a Unix socket. The socket needs no key. By TCP, a keyed peer speaks TLS and admits only
    clients that hold a key of its mesh. Peers of releases without topics answer 404 to /publish, /publish/lines,
    /subscribe and /values.
  license: {name: Apache 2.0, identifier: Apache-2.0}
servers:
  - url: http://127.0.0.1:7070
    description: The address of the package's service and of the image
paths:
  /publish:
    post:
      operationId: publish
      summary: Publish a message, with or without a topic
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/header"
        - $ref: "#/components/parameters/keep"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/traceparent"
      requestBody: {$ref: "#/components/requestBodies/payload"}
      responses:
        "200": {$ref: "#/components/responses/published"}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "408": {$ref: "#/components/responses/slowBody"}
        "409": {$ref: "#/components/responses/tableFull"}
        "413": {$ref: "#/components/responses/tooLong"}
        "422": {$ref: "#/components/responses/keyUsed"}
        "500": {$ref: "#/components/responses/notSaved"}
        "503": {$ref: "#/components/responses/unavailable"}
  /publish/lines:
    post:
      operationId: publishLines
      summary: Publish each line of the body as a message
      parameters:
        - $ref: "#/components/parameters/topic"
        - $ref: "#/components/parameters/header"
        - $ref: "#/components/parameters/keep"
        - {name: ids, in: query, description: Name each message in the answer, schema: {type: boolean, default: false}}
        - $ref: "#/components/parameters/traceparent"
      requestBody:
        description: At most 1 MiB and 16,384 lines. A line ends with LF or CRLF, which is not part of its message.
        content:
          text/plain:
            schema: {type: string}
      responses:
        "200":
          description: All lines are published
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Batch"}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "408": {$ref: "#/components/responses/slowBody"}
        "409": {$ref: "#/components/responses/partial"}
        "413": {$ref: "#/components/responses/tooLong"}
        "500": {$ref: "#/components/responses/notSaved"}
        "503": {$ref: "#/components/responses/partial"}
  /subscribe:
    get:
      operationId: subscribe
      summary: Stream the messages that match filters
      parameters:
        - $ref: "#/components/parameters/filters"
        - {name: current, in: query, description: "Begin with the kept values, also after a position", schema: {type: boolean, default: false}}
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/history"
        - $ref: "#/components/parameters/keepalive"
        - $ref: "#/components/parameters/notices"
        - $ref: "#/components/parameters/lastEventID"
      responses:
        "200": {$ref: "#/components/responses/stream"}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /values:
    get:
      operationId: values
      summary: List the kept values that match filters
      parameters:
        - $ref: "#/components/parameters/filters"
      responses:
        "200":
          description: The messages that set the values, sorted by topic
          content:
            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/Message"}}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /messages:
    post:
      operationId: publishPlain
      summary: Publish a plain message. Every release has this route
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/traceparent"
      requestBody: {$ref: "#/components/requestBodies/payload"}
      responses:
        "200": {$ref: "#/components/responses/published"}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "408": {$ref: "#/components/responses/slowBody"}
        "413": {$ref: "#/components/responses/tooLong"}
        "422": {$ref: "#/components/responses/keyUsed"}
        "500": {$ref: "#/components/responses/notSaved"}
        "503": {$ref: "#/components/responses/unavailable"}
    get:
      operationId: messages
      summary: Stream all messages. Every release has this route
      parameters:
        - $ref: "#/components/parameters/after"
        - $ref: "#/components/parameters/history"
        - $ref: "#/components/parameters/keepalive"
        - $ref: "#/components/parameters/notices"
        - $ref: "#/components/parameters/lastEventID"
      responses:
        "200": {$ref: "#/components/responses/stream"}
        "400": {$ref: "#/components/responses/badRequest"}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /status:
    get:
      operationId: status
      summary: The peer's links, counters and limits
      responses:
        "200":
          description: The status. status.md lists all its fields
          content:
            application/json:
              schema:
                type: object
                required: [id, name, ready]
                additionalProperties: true
                properties:
                  id: {type: string}
                  name: {type: string}
                  ready: {type: boolean}
                  warnings: {type: array, items: {$ref: "#/components/schemas/Warning"}}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /healthz:
    get:
      operationId: health
      summary: Whether the peer answers
      responses:
        "200":
          description: It does
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {type: string}
                  alone_since_ms: {type: integer, description: How long it has had no link}
                  warning: {type: string, description: The first of the warnings with its remedy}
                  warnings: {type: array, items: {$ref: "#/components/schemas/Warning"}}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /readyz:
    get:
      operationId: ready
      summary: Whether the peer has a link, or has been alone for two seconds
      responses:
        "200":
          description: It is ready
          content:
            application/json:
              schema:
                type: object
                required: [status, links]
                properties:
                  status: {type: string, enum: [ready, alone]}
                  links: {type: integer}
                  alone_since_ms: {type: integer}
        "403": {$ref: "#/components/responses/forbidden"}
        "503": {$ref: "#/components/responses/unavailable"}
  /metrics:
    get:
      operationId: metrics
      summary: The metrics, for Prometheus
      responses:
        "200":
          description: metrics.md lists them
          content:
            text/plain:
              schema: {type: string}
        "403": {$ref: "#/components/responses/forbidden"}
components:
  parameters:
    topic:
      name: topic
      in: query
      description: The topic, of at most 255 bytes. Without it the message is a plain one
      schema: {type: string, minLength: 1, examples: [prices/eu]}
    header:
      name: header
      in: query
      description: KEY=VALUE. It needs a topic
      schema: {type: array, maxItems: 64, items: {type: string, examples: [unit=EUR]}}
    keep:
      name: keep
      in: query
      description: Make the payload the topic's value. An empty payload deletes that
      schema: {type: boolean, default: false}
    filters:
      name: topic
      in: query
      description: "Filters with MQTT's + and #. Without one, everything matches"
      schema: {type: array, maxItems: 64, items: {type: string, minLength: 1, examples: ["prices/#"]}}
    after:
      name: after
      in: query
      description: The position at which to resume. An empty one is a lost position, and gives a gap
      schema: {type: string}
    history:
      name: history
      in: query
      description: Without a position, begin with all retained messages
      schema: {type: boolean, default: false}
    keepalive:
      name: keepalive
      in: query
      description: Add an empty line to JSON lines every 15 seconds
      schema: {type: boolean, default: false}
    notices:
      name: notices
      in: query
      description: Add notices, which have no id
      schema: {type: boolean, default: false}
    lastEventID:
      name: Last-Event-ID
      in: header
      description: A position, which takes the place of after
      schema: {type: string}
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: A retry with the same key at the same peer makes no second message
      schema: {type: string, maxLength: 128}
    traceparent:
      name: traceparent
      in: header
      description: The parent of the message's span (W3C Trace Context)
      schema: {type: string}
  requestBodies:
    payload:
      description: Any bytes, at most 64 KiB together with the topic and headers
      content:
        application/octet-stream: {}
  responses:
    published:
      description: The message is published. A peer with a data folder has synced it
      headers:
        Batch-Lines: {description: The most lines that /publish/lines takes. Absent at a peer without that route, schema: {type: integer}}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Published"}
    partial:
      description: Only the first lines are published, as many as count says. Without a count, none is
      content:
        application/json:
          schema:
            anyOf:
              - $ref: "#/components/schemas/Batch"
              - $ref: "#/components/schemas/Error"
    stream:
      description: An endless stream. The schema is that of each line, or of the data of each event
      headers:
        Last-Event-ID: {description: The position at which the stream begins, schema: {type: string}}
      content:
        application/x-ndjson:
          schema:
            anyOf:
              - $ref: "#/components/schemas/Message"
              - $ref: "#/components/schemas/Notice"
        text/event-stream:
          schema: {type: string}
    badRequest:
      description: A bad parameter, topic, filter, header or position
      content: &error
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    forbidden: {description: "The request comes from another website, or by a name that is not allowed", content: *error}
    slowBody: {description: The body did not arrive within 5 seconds, content: *error}
    tableFull: {description: The table of kept values has no room, content: *error}
    tooLong: {description: "The body or a line is too long, and nothing is published", content: *error}
    keyUsed: {description: The Idempotency-Key was used for another message, content: *error}
    notSaved: {description: "The sync failed, and the outcome is unknown. Retry with the same Idempotency-Key", content: *error}
    unavailable: {description: "The peer is starting, stopping or overloaded", content: *error}
  schemas:
    Error:
      type: object
      required: [error]
      properties:
        error: {type: string}
    Published:
      type: object
      required: [id, trace_id]
      properties:
        id: {type: string}
        trace_id: {type: string}
    Batch:
      type: object
      required: [count]
      properties:
        count: {type: integer, description: How many lines are published}
        published: {type: array, items: {$ref: "#/components/schemas/Published"}}
        error: {type: string, description: Why the next line is not}
    Message:
      type: object
      required: [id, origin, name, seq, hops, trace_id, time, text]
      properties:
        id: {type: string, description: Unique in the mesh}
        origin: {type: string, description: The publisher's ID}
        name: {type: string, description: The publisher's name}
        seq: {type: integer, format: int64, description: Its number at this run of the publisher}
        hops: {type: integer}
        trace_id: {type: string}
        time: {type: string, format: date-time}
        topic: {type: string, description: Absent for a plain message}
        headers: {type: object, additionalProperties: {type: string}, description: "Of a key that repeats, the last value"}
        header_list:
          type: array
          description: "All headers in their order, only if a key repeats"
          items:
            type: object
            required: [key, value]
            properties:
              key: {type: string}
              value: {type: string}
        text: {type: string, description: The payload. Bytes that are not UTF-8 become U+FFFD}
        base64: {type: string, contentEncoding: base64, description: "The exact payload, only if it is not UTF-8"}
        kept: {type: boolean, description: "It sets its topic's value, or deletes that if text is empty"}
        current: {type: boolean, description: It is a value from the peer's table}
        position: {type: string, description: Where to resume after this message}
        missed: {type: integer, format: int64, description: How many messages before this one are gone}
        gap: {type: boolean, description: An unknown number of messages before this one may be missing}
    Notice:
      type: object
      properties:
        missed: {type: integer, format: int64, description: Since the last notice}
        gap: {type: boolean}
        position: {type: string, description: The stream has passed over messages. Only on /subscribe}
        live: {type: boolean, description: The current values are complete. Only on /subscribe}
    Warning:
      type: object
      required: [cause, text, remedy]
      properties:
        cause: {type: string}
        text: {type: string}
        remedy: {type: string}
