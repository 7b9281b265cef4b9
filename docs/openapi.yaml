openapi: 3.0.3
info:
  title: Ticketing HTTP API for locks
  version: "1"
  description: >-
    Locks with leases, ordered queues and fencing tokens. docs/internals/CLIENT.md has the rules that a safe client must follow.
    String lengths are measured in UTF-8 bytes. The server rejects a request with an unknown, duplicate or null field, and
    clients should ignore unknown fields in responses.


    A node that forwards a request to the leader adds `Ticketing-Forwarded: true` to the response, and both nodes must accept
    the client token. A client has 10 seconds to send its request, and 5 seconds to read the response. The server closes an idle
    connection after 2 minutes, or sooner if it needs the room.
servers:
  - url: http://127.0.0.1:5227
security:
  - clientToken: []
  - {}
paths:
  /v1/acquire:
    post:
      operationId: acquire
      summary: "Acquire a lock. You have the lock only if the status is 200."
      description: >-
        To acquire many locks at once, send an `AcquireMany` instead. The response is then an `AcquireResults`, and you
        have only the locks whose result is a `Grant`.
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/KeepAlive"}
        - {$ref: "#/components/parameters/Identity"}
        - {$ref: "#/components/parameters/Trace"}
        - {$ref: "#/components/parameters/TraceState"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Acquire"}
            example:
              key: order-42
              lease: 30s
      responses:
        "200":
          description: The lock is granted.
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Grant"}
          links:
            renew:
              operationId: renew
              requestBody:
                key: "$response.body#/key"
                token: "$response.body#/token"
            release:
              operationId: release
              requestBody:
                key: "$response.body#/key"
                token: "$response.body#/token"
        "409":
          description: "The lock wasn't granted. The error code is `held`, `waiting`, `done` or `period_over`."
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Problem"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/renew:
    post:
      operationId: renew
      summary: Extend a lease, or reserve the lock. A renewal never makes a lock expire sooner.
      description: >-
        To renew many locks at once, send a `RenewMany` instead. The response is then a `RenewResults`, and you must check
        the result for each lock. These schemas aren't listed as alternatives, so that generated clients keep their types.
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/KeepAlive"}
        - {$ref: "#/components/parameters/Trace"}
        - {$ref: "#/components/parameters/TraceState"}
        - {$ref: "#/components/parameters/Source"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Renew"}
      responses:
        "200":
          description: The lease is renewed.
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Renewed"}
        "410": {$ref: "#/components/responses/NotCurrent"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/release:
    post:
      operationId: release
      summary: Release a lock, and report how its job ended.
      description: >-
        To release many locks at once, send a `ReleaseMany` instead. The response is then a `ReleaseResults`, and you
        must check the result for each lock.
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/KeepAlive"}
        - {$ref: "#/components/parameters/Trace"}
        - {$ref: "#/components/parameters/TraceState"}
        - {$ref: "#/components/parameters/Errored"}
        - {$ref: "#/components/parameters/GaveUp"}
        - {$ref: "#/components/parameters/Loss"}
        - {$ref: "#/components/parameters/LossTime"}
        - {$ref: "#/components/parameters/Idle"}
        - {$ref: "#/components/parameters/InTime"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Release"}
      responses:
        "200":
          description: "The lock was released, either by this request or by an earlier attempt with the same `name`."
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Released"}
        "410": {$ref: "#/components/responses/NotCurrent"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/cancel:
    post:
      operationId: cancel
      summary: "Cancel an acquire request, and release the lock if that request has already acquired it."
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/KeepAlive"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Cancel"}
      responses:
        "200":
          description: >-
            The acquire request with this `claim` is canceled. `released` is true if it had acquired the lock,
            which is then free at once, even with a `minimum`. A reservation isn't released.
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Released"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/holders:
    post:
      operationId: holders
      summary: "List a lock's holders, or wait for them to change."
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/KeepAlive"}
        - {$ref: "#/components/parameters/Identity"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Observe"}
            example: {key: order-42}
      responses:
        "200":
          description: The current holders.
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Holders"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/ready:
    get:
      operationId: ready
      summary: Health check for load balancers.
      security: []
      parameters:
        - {$ref: "#/components/parameters/KeepAlive"}
      responses:
        "200":
          description: "The node knows its cluster's leader and isn't being taken out of service."
          headers:
            Ticketing-Identity: {$ref: "#/components/headers/Identity"}
            Ticketing-Age-Ms: {$ref: "#/components/headers/Age"}
          content:
            application/json:
              schema:
                type: object
                required: [ready]
                properties:
                  ready: {type: boolean}
        "503": {$ref: "#/components/responses/Unavailable"}
components:
  securitySchemes:
    clientToken:
      type: http
      scheme: bearer
      description: "A client token. Leave it out if the server doesn't require one."
  parameters:
    KeepAlive:
      name: Ticketing-Keep-Alive
      in: header
      description: >-
        With the value "true", the node leaves the connection open after the error no_leader, which saves handshakes during a
        long outage. Other values are ignored.
      schema: {type: string}
    Cluster:
      name: Ticketing-Cluster
      in: header
      description: >-
        Makes a single server reject the request. Send this header if your client has several addresses, so that it can't get
        the same lock from two unrelated servers.
      schema:
        type: string
        enum: [required]
    Identity:
      name: Ticketing-Identity
      in: header
      description: >-
        The identity of the cluster that you expect, from an earlier response. Any other cluster rejects the request with
        `other_cluster`. A cluster that was restored from a backup, recovered or moved still accepts its earlier identity, but
        a copy of the cluster from before that change rejects the new identity.
      schema: {$ref: "#/components/schemas/Identity"}
    Source:
      name: Ticketing-Source
      in: header
      description: >-
        The percent-encoded file name and line that acquired the lock, such as `orders.py:42`. Only admins can see it. The server
        keeps the last 96 bytes without any directory, and ignores an invalid value.
      schema: {type: string}
    Errored:
      name: Ticketing-Errored
      in: header
      description: >-
        `true` says that the work ended with an error. Unlike `outcome`, it only marks the hold in the history,
        and doesn't trigger an alert. An invalid value is ignored.
      schema: {type: string}
    GaveUp:
      name: Ticketing-Gave-Up
      in: header
      description: >-
        `true` says that the client had counted the lock as lost before the work ended. The server then records a lost lock, even
        if the release succeeds. An invalid value is ignored.
      schema: {type: string}
    Loss:
      name: Ticketing-Loss
      in: header
      description: >-
        With `Ticketing-Gave-Up`, why the lock was lost: the hold reached its `maximum`, the client's renewals got `no_answer`,
        its process was `stalled`, or a server `refused` its earlier client token. Leave it out if you can't tell. Other
        values are ignored.
      schema: {type: string}
    LossTime:
      name: Ticketing-Loss-Ms
      in: header
      description: >-
        With `Ticketing-Loss`, a time in milliseconds, at least 1: how long the lock was held, how long the client tried to
        renew it, or how long the process stood still. An invalid value is ignored.
      schema: {type: string}
    Idle:
      name: Ticketing-Idle-Ms
      in: header
      description: >-
        How many milliseconds ago the work ended, rounded down but at least 1. It keeps a delayed release from being reported as a
        possible overlap. Leave it out if the work may still be running. An invalid value is ignored.
      schema: {type: string}
    InTime:
      name: Ticketing-In-Time
      in: header
      description: >-
        With `Ticketing-Idle-Ms`, `true` if the work ended before your own count of the lease did, and no server had
        ended the lock. A job's success is then recorded even if it arrives after the lease, unless a later run has
        begun or the server is below feature level 12. Any other value is ignored.
      schema: {type: string}
    Trace:
      name: traceparent
      in: header
      description: The W3C trace context. An invalid one is ignored.
      schema: {type: string}
    TraceState:
      name: tracestate
      in: header
      description: >-
        The W3C trace state that accompanies `traceparent`. It is ignored if it is invalid or longer than 512 bytes.
      schema: {type: string}
  headers:
    Age:
      description: >-
        A lower bound for the cluster's age in milliseconds, counted from when it got the first part of its identity. The header
        may be absent, and `other_cluster` is the only error that includes it.
      schema:
        type: integer
        minimum: 1
    Identity:
      description: >-
        The cluster's identity. The header is absent if there is no leader, or if the server keeps its locks only in
        memory.
      schema: {$ref: "#/components/schemas/Identity"}
  responses:
    NotCurrent:
      description: "The lock isn't held with this fencing token, for example because it has expired or was released."
      headers:
        Ticketing-Identity: {$ref: "#/components/headers/Identity"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Problem"}
    Rejected:
      description: >-
        The request was rejected and had no effect. It was invalid (400), lacked a valid client token (401), was denied (403) or
        broke one of the server's rules (422), or the server has reached a limit (429).
      headers:
        Ticketing-Identity: {$ref: "#/components/headers/Identity"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unavailable:
      description: >-
        The cluster has no leader, the request's outcome is unknown, or you reached a different cluster. Retry the request. When
        you retry an acquire, send the same `claim`.
      headers:
        Ticketing-Identity: {$ref: "#/components/headers/Identity"}
        Ticketing-Age-Ms: {$ref: "#/components/headers/Age"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Problem"}
  schemas:
    Key:
      type: string
      minLength: 1
      maxLength: 128
      pattern: '^[^ \n\r]+$'
    Name:
      type: string
      minLength: 1
      maxLength: 128
      pattern: '^[^\n]+$'
      description: "A description of your process that admins will see, such as `web-3 report.py[4121]`."
    Token:
      type: string
      pattern: "^[0-9]+$"
      description: "A fencing token. It is sent as a string because it can exceed 2^53."
    Identity:
      type: string
      pattern: "^[0-9a-f]{16}-[0-9a-f]{16}-[0-9]{1,20}$"
      description: >-
        A cluster's ID, in three parts. Restoring a backup keeps the first part, replaces the second, and raises the
        number at the end.
    Version:
      type: string
      pattern: "^[0-9]+$"
      description: >-
        A value that changes when a lock's holders change. Compare versions only for equality, because they aren't
        ordered.
    Stamp:
      type: string
      pattern: "^[0-9a-fA-F]{32}$"
      description: >-
        Keeps your place in the queue if the leader changes. When you repeat an acquire, send the latest stamp that you
        received.
    Claim:
      type: string
      pattern: "^([0-9a-fA-F]{32}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$"
      description: >-
        A random UUID by which the server recognizes retries. Generate a new one each time you want a lock, and reuse it only in
        retries of that acquire, because two callers with the same claim can both get the lock.
    Lease:
      type: string
      format: ticketing-duration
      default: 30s
      description: "How long the lock lasts unless you renew it, from 1 millisecond to 250 seconds."
    Validity:
      type: integer
      format: int64
      minimum: 1
      description: The lock is yours until this many milliseconds after you sent this request.
    Tick:
      type: string
      format: date-time
      description: "The scheduled time that this run counts for, if the request had a `schedule`."
    PeriodEnd:
      type: string
      format: date-time
      description: "When the job's next run becomes due, if the request had `schedule` or `once_per`."
    Warning:
      type: string
      description: >-
        A warning to show to the job's author, for example that the server has a different interval or schedule on
        record for the job.
    Stop:
      type: boolean
      description: >-
        True if an admin has asked you to stop the work. Keep renewing the lock until the work has ended, and then
        release it with the outcome `interrupted`.
    Acquire:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        lease: {$ref: "#/components/schemas/Lease"}
        wait:
          type: string
          format: ticketing-duration
          default: 0s
          description: >-
            How much longer you are willing to wait for the lock. The maximum is 1 hour, or 365 days if you set `poll`.
        claim: {$ref: "#/components/schemas/Claim"}
        poll:
          type: string
          format: ticketing-duration
          description: >-
            How long this one request may wait, up to 60 seconds. After that time, the server responds with the error
            `waiting`, and you repeat the request to stay in the queue. You keep your place for 2 seconds, and can be
            granted the lock in that time, so send the same `slots` in each request. Requires `claim`.
        stamp: {$ref: "#/components/schemas/Stamp"}
        waited:
          type: string
          format: ticketing-duration
          description: "How long you have waited since your first request with this `claim`."
        name: {$ref: "#/components/schemas/Name"}
        slots:
          type: integer
          format: int64
          minimum: 1
          maximum: 4294967295
          description: "How many clients may hold the lock at once, if you want a semaphore."
        shared:
          type: boolean
          description: >-
            If true, any number of clients that set `shared` can hold the lock together. Can't be combined with `slots`.
        note:
          type: string
          maxLength: 256
          description: "A text for clients that look up the lock's holders, such as your address."
        minimum:
          type: string
          format: ticketing-duration
          description: >-
            Keeps the lock unavailable to others for this long after you acquire it, even if you release it sooner. The
            maximum is 7 days.
        job:
          type: boolean
          description: "If true, the web console lists the lock on its Jobs page."
        overdue:
          type: string
          format: ticketing-duration
          description: >-
            The job counts as overdue if it hasn't succeeded for this long. The maximum is 400 days, and `0s` removes
            the limit.
        schedule:
          type: string
          maxLength: 256
          description: >-
            A cron schedule, as five fields or a name such as `@daily`. The job may succeed once per scheduled time.
            Can't be combined with `once_per`.
        late_after:
          type: string
          format: ticketing-duration
          description: >-
            The job counts as late if no host has started it this long after a scheduled time. The default is 5 minutes.
            Requires `schedule`.
        once_per:
          type: string
          description: >-
            The job may succeed once per `minute`, `hour`, `day` or `week`. You can also give a duration that divides
            evenly into 24 hours. Without `started_at`, `scheduled_at` and `clock`, the server's clock picks the period.
            It allows for a fast client clock in a period's last minute, or in its last tenth if that is shorter. Suppose
            that a daily job's request arrives at 23:59:30, and the job has already succeeded today. If that run started
            before 23:59, the request counts for tomorrow. Otherwise, the answer is `done`, with a `warning` and with
            `success.expected` false.
        zone:
          type: string
          description: "The job's time zone, such as `Europe/Berlin`. Required if you set `schedule` or `once_per`."
        scheduled_at:
          type: string
          format: date-time
          description: >-
            When the run was due, which decides the scheduled time or interval that it counts for. Can't be combined
            with `started_at`. It must be exact, whereas `started_at` allows for a slightly fast clock.
        started_at:
          type: string
          format: date-time
          description: >-
            When the run started, which decides the scheduled time or interval that it counts for. If you use `claim`
            with `schedule` or `once_per`, you must send this field or `scheduled_at`.
        again:
          type: boolean
          description: "If true, the job runs even if it has already succeeded for this scheduled time or interval."
        clock:
          type: string
          format: date-time
          description: >-
            Your current time, which the server rejects if it is off by more than 5 minutes. Requires `schedule` or `once_per`.
        warn_after:
          type: string
          format: ticketing-duration
          description: >-
            The run counts as slow if it takes longer than this. The maximum is 365 days, and the default is based on
            recent successful runs.
        alert_after:
          type: integer
          minimum: 1
          maximum: 1000
          description: >-
            Failures trigger an alert only when the job has failed for this many scheduled times or intervals in a row.
        stoppable:
          type: boolean
          description: >-
            Lets admins ask you to stop. Set it only if your client ends its work when the response to a renewal
            contains `stop`.
        skip_paused:
          type: boolean
          description: "If true and the job is paused, the request fails at once with `held` instead of waiting."
        holding:
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/Token"}
          description: >-
            The fencing tokens of other locks that you hold while you wait. The server uses them to detect deadlocks.
    AcquireMany:
      type: object
      description: >-
        Acquires up to 1,000 locks with one request of up to 512 KiB. It never waits for a lock: an entry that joins a
        queue gets the result `waiting` at once, and stays in the queue for 2 seconds.
      additionalProperties: false
      required: [locks]
      properties:
        locks:
          type: array
          minItems: 1
          items:
            description: >-
              An entry that isn't a valid `AcquireEntry` gets the result `invalid`, or `too_large` if it exceeds 8 KiB.
            anyOf:
              - {$ref: "#/components/schemas/AcquireEntry"}
              - {}
        name: {$ref: "#/components/schemas/Name"}
        ordered:
          type: boolean
          description: >-
            If true, the server stops at the first entry that it can't grant at once, and later ones get the result
            `not_tried`. It may notice that only after it has tried later entries, so cancel those before you wait.
    AcquireEntry:
      type: object
      description: "The fields mean the same as in `Acquire`. A job needs a request of its own."
      additionalProperties: false
      required: [key, claim]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        claim: {$ref: "#/components/schemas/Claim"}
        lease: {$ref: "#/components/schemas/Lease"}
        wait:
          type: string
          format: ticketing-duration
        poll:
          type: string
          format: ticketing-duration
        stamp: {$ref: "#/components/schemas/Stamp"}
        waited:
          type: string
          format: ticketing-duration
        slots:
          type: integer
          format: int64
          minimum: 1
          maximum: 4294967295
        shared: {type: boolean}
        note:
          type: string
          maxLength: 256
        minimum:
          type: string
          format: ticketing-duration
        holding:
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/Token"}
        stoppable: {type: boolean}
        traceparent: {$ref: "#/components/schemas/EntryTrace"}
        tracestate: {$ref: "#/components/schemas/EntryTraceState"}
    EntryTrace:
      type: string
      description: "Replaces the header `traceparent`. An invalid value is ignored."
    EntryTraceState:
      type: string
      description: "Replaces the header `tracestate`. An invalid value is ignored."
    Renew:
      type: object
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        lease: {$ref: "#/components/schemas/Lease"}
        for:
          type: string
          format: ticketing-duration
          description: >-
            Instead of `lease`, reserves the lock for this time from now, from 1 millisecond to 7 days. The lock must be
            exclusive, and not a job's run. For a reservation, `valid_ms` is always the time that it has left. The error
            is `level` below feature level 12. During a grace period, this and any other renewal of a reservation get
            the error `busy`, and can be repeated later.
        name: {$ref: "#/components/schemas/Name"}
    RenewMany:
      type: object
      description: >-
        Renews up to 1,000 locks with one request of up to 512 KiB. A larger request gets the error `too_large`.
      additionalProperties: false
      required: [locks]
      properties:
        locks:
          type: array
          minItems: 1
          items:
            description: "An entry that isn't a valid `RenewEntry` gets the result `invalid`, and doesn't affect the others."
            anyOf:
              - {$ref: "#/components/schemas/RenewEntry"}
              - {}
        name: {$ref: "#/components/schemas/Name"}
    RenewEntry:
      type: object
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        lease: {$ref: "#/components/schemas/Lease"}
        source:
          type: string
          description: "Replaces the header `Ticketing-Source`, but isn't percent-encoded. An invalid value is ignored."
        traceparent: {$ref: "#/components/schemas/EntryTrace"}
        tracestate: {$ref: "#/components/schemas/EntryTraceState"}
    Release:
      type: object
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        cooldown:
          type: string
          format: ticketing-duration
          description: "Keeps the lock unavailable for this long after the release. The maximum is 7 days."
        outcome:
          type: string
          enum: [succeeded, failed, signalled, timed_out, cut_short, interrupted]
          description: >-
            How the run ended. Only `succeeded` and `cut_short` (it succeeded, but leftover processes had to be stopped) mark a
            scheduled run as done. `signalled` means that a signal killed the work, `timed_out` that it exceeded its time limit,
            and `interrupted` that it was told to stop before it had finished.
        exit:
          type: integer
          format: int64
          minimum: 0
          maximum: 4294967295
          description: "The job's exit code or signal number. Requires `outcome`."
        output:
          type: string
          description: >-
            The job's output, which the web console shows on the run's page. The server keeps the last 4096 bytes.
            Operators and the namespace's managers can read it, so keep secrets out of it.
        name: {$ref: "#/components/schemas/Name"}
    ReleaseMany:
      type: object
      description: >-
        Releases up to 1,000 locks with one request of up to 512 KiB.
      additionalProperties: false
      required: [locks]
      properties:
        locks:
          type: array
          minItems: 1
          items:
            description: "An entry that isn't a valid `ReleaseEntry` gets the result `invalid`, and doesn't affect the others."
            anyOf:
              - {$ref: "#/components/schemas/ReleaseEntry"}
              - {}
        name: {$ref: "#/components/schemas/Name"}
    ReleaseEntry:
      type: object
      description: >-
        The fields mean the same as in `Release`. A job's exit code and output, and the report of a lost lock, need a
        request of their own.
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        cooldown:
          type: string
          format: ticketing-duration
        outcome:
          type: string
          enum: [succeeded, failed, signalled, timed_out, cut_short, interrupted]
        errored:
          type: boolean
          description: "Replaces the header `Ticketing-Errored`. An invalid value is ignored."
        idle_ms:
          type: integer
          format: int64
          description: "Replaces the header `Ticketing-Idle-Ms`. An invalid value is ignored."
        traceparent: {$ref: "#/components/schemas/EntryTrace"}
        tracestate: {$ref: "#/components/schemas/EntryTraceState"}
    Cancel:
      type: object
      additionalProperties: false
      required: [key, claim]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        claim: {$ref: "#/components/schemas/Claim"}
        name: {$ref: "#/components/schemas/Name"}
    Observe:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        version: {$ref: "#/components/schemas/Version"}
        wait:
          type: string
          format: ticketing-duration
          default: 0s
          description: >-
            How long to wait for the holders to differ from the `version` that you sent, up to 60 seconds. When the time
            is up, the server returns the current holders.
    Grant:
      type: object
      required: [key, token, valid_ms, exclusive, durable]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        valid_ms: {$ref: "#/components/schemas/Validity"}
        exclusive:
          type: boolean
          description: >-
            True if nobody else can hold the lock with you. Only then is the fencing token safe to use for fencing.
        durable:
          type: boolean
          description: "True if fencing tokens keep increasing after a server restart."
        tick: {$ref: "#/components/schemas/Tick"}
        period_end: {$ref: "#/components/schemas/PeriodEnd"}
        warning: {$ref: "#/components/schemas/Warning"}
        ignored:
          type: string
          deprecated: true
          description: This version never sends it.
        stop: {$ref: "#/components/schemas/Stop"}
        by:
          type: string
          description: "The admin who asked you to stop, if `stop` is true."
        reason:
          type: string
          description: "The admin's reason, if `stop` is true."
    AcquireResults:
      type: object
      required: [results]
      properties:
        results:
          type: array
          description: "Like those of `RenewResults`, with the bodies of single acquires."
          items:
            oneOf:
              - {$ref: "#/components/schemas/Grant"}
              - {$ref: "#/components/schemas/Problem"}
    Renewed:
      type: object
      required: [valid_ms]
      properties:
        valid_ms: {$ref: "#/components/schemas/Validity"}
        stop: {$ref: "#/components/schemas/Stop"}
        by:
          type: string
          description: "The admin who asked you to stop, if `stop` is true."
        reason:
          type: string
          description: "The admin's reason, if `stop` is true."
    RenewResults:
      type: object
      required: [results]
      properties:
        results:
          type: array
          description: >-
            For each entry of `locks`, in the same order, the body that a single renewal would have received. If no entry could
            be decided for lack of a leader, the whole request fails with status 503 instead.
          items:
            oneOf:
              - {$ref: "#/components/schemas/Renewed"}
              - {$ref: "#/components/schemas/Problem"}
    Released:
      type: object
      required: [released]
      properties:
        released: {type: boolean}
        late:
          type: boolean
          description: >-
            True if the lease had expired, but the run's result was recorded because of `Ticketing-In-Time`. No cooldown
            has started.
    ReleaseResults:
      type: object
      required: [results]
      properties:
        results:
          type: array
          description: "Like those of `RenewResults`, with the bodies of single releases."
          items:
            oneOf:
              - {$ref: "#/components/schemas/Released"}
              - {$ref: "#/components/schemas/Problem"}
    Holders:
      type: object
      required: [version, count, holders]
      properties:
        reserved_ms:
          type: integer
          format: int64
          minimum: 1
          description: "If the lock is a reservation, how many milliseconds it has left."
        version: {$ref: "#/components/schemas/Version"}
        count:
          type: integer
          minimum: 0
        holders:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/Holder"}
          description: "The lock's holders. If there are more than 64, only the oldest are listed."
    Holder:
      type: object
      required: [token, slots, name, note]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        slots:
          type: integer
          format: int64
          minimum: 1
          description: "How many simultaneous holders this holder allows. It is 4294967295 for a shared lock."
        name: {type: string}
        note: {type: string}
    Problem:
      type: object
      required: [code, message]
      properties:
        code:
          type: string
          description: |-
            These are the codes and their statuses. They never change, but later versions can add more.

            - `held` (409): The lock stayed unavailable for your whole wait, because of another holder, a cooldown or a paused
              job.
            - `waiting` (409): The time in your field `poll` is up, or you sent the acquire in a batch, which never waits. You're
              still in the queue, so send the request again to keep waiting.
            - `not_tried` (409): An earlier entry of your `ordered` batch wasn't granted at once, so this one had no effect.
            - `done` (409): The job has already succeeded for this scheduled time or interval.
            - `period_over` (409): While you were waiting for a job's lock, the job's next run became due. No host completed the
              current run.
            - `not_current` (410): You tried to renew or release a lock that you no longer hold.
            - `superseded` (410): This acquire request is outdated, because you have since retried it, canceled it, or finished
              with the lock.
            - `busy` (429): The server has reached a limit or is in a grace period, as the field `reason` says.
            - `over_quota` (429): The lock's namespace has reached its quota.
            - `no_leader` (503): The cluster had no leader that could accept the request.
            - `unknown` (503): The request may or may not have taken effect.
            - `other_cluster` (503): The server doesn't belong to the cluster that you named in the header `Ticketing-Identity`.
            - `invalid` (400): The request is invalid, and the message says why.
            - `unauthorized` (401): The client token in the `Authorization` header is missing, wrong or revoked.
            - `denied` (403): Your client token isn't allowed to use this lock's namespace.
            - `browser` (403): The request has the header `Origin` or `Sec-Fetch-Site`, as if it came from a web page. A
              loopback server without authentication or TLS also requires a loopback name in `Host`.
            - `not_cluster` (422): You sent `Ticketing-Cluster: required`, but the server isn't part of a cluster.
            - `zone` (422), `clock` (422), `schedule` (422): The server rejected the job's time zone, your current time or the
              job's schedule.
            - `jobs_full` (422): The server has no room to record another job.
            - `no_takeover` (422): `ticketing run` had to stop a run for the same scheduled time or period, and that run is
              repeated only with `again`.
            - `dropped` (422): An admin removed your request from the queue. Don't repeat it automatically.
            - `in_memory` (422): The request needs a server that has a data directory.
            - `level` (422): The request needs a feature that stays off until an admin finishes the server's upgrade.
            - `unsupported` (422): The server, or its cluster's leader, runs a version that is too old for the request.
            - `not_found` (404), `method` (405): The path or the HTTP method is wrong.
            - `too_large` (413), `media_type` (415): The body is too large or has too many `locks`, or its content type
              isn't JSON.
        message: {type: string}
        reason:
          type: string
          description: >-
            For the error `busy`, the limit that was reached. If `paused_until` is present, the admin's reason for the
            pause.
        paused_until:
          type: string
          format: date-time
          description: >-
            When the pause ends, if the job is paused. Sent with the errors `held`, `waiting` and `period_over`.
        by:
          type: string
          description: "The admin who paused the job, if `paused_until` is present."
        stamp: {$ref: "#/components/schemas/Stamp"}
        cooldown_ms:
          type: integer
          format: int64
          description: >-
            For the error `held`, how many more milliseconds the lock stays unavailable because of a cooldown.
        holder:
          type: string
          description: >-
            With `holder_count`, the name of the oldest holder among those with the fewest `slots`, unless it has no
            name. Another client has chosen this text, so escape it before you display it.
        held_ms:
          type: integer
          format: int64
          minimum: 1
          description: "With `holder_count`, for how many milliseconds that client has held the lock."
        holder_count:
          type: integer
          format: int64
          minimum: 1
          description: >-
            For the errors `held` and `period_over`, how many clients held the lock when your wait ended. It's missing
            during a cooldown or a pause, and between two holders.
        holder_note:
          type: string
          description: "With `holder_count`, the `note` of that client's lock, if it has one."
        reserved_ms:
          type: integer
          format: int64
          minimum: 1
          description: "With `holder_count`, how many milliseconds the lock has left, if it's a reservation."
        lost:
          type: boolean
          description: >-
            For the error `not_current`, true if the server has lost its data or the fencing token came from another
            server.
        forced:
          type: boolean
          description: >-
            For the error `not_current`, true if an admin released the lock. It can be missing after a failover.
        grace_period:
          type: boolean
          description: >-
            For the error `not_current`, true if the server ended the lock because it began a grace period after a
            crash. It can be missing after a failover.
        known_ms:
          type: integer
          format: int64
          minimum: 0
          description: >-
            How many milliseconds back the server remembers all releases. Sent when a release that has a `name` fails
            with `not_current`. None of the attempts that you sent within this time released the lock.
        period_end: {$ref: "#/components/schemas/PeriodEnd"}
        tick: {$ref: "#/components/schemas/Tick"}
        warning: {$ref: "#/components/schemas/Warning"}
        success: {$ref: "#/components/schemas/Success"}
    Success:
      type: object
      description: "For the error `done`, the job's successful run with the latest scheduled time or start time."
      required: [at, by, for, expected]
      properties:
        at:
          type: string
          format: date-time
          description: "When the successful run ended."
        by:
          type: string
          description: "The client that ran it."
        for:
          type: string
          format: date-time
          description: "The run's scheduled time, or its start time if the job had no schedule."
        expected:
          type: boolean
          description: >-
            True if skipping your run is routine, because the same job has succeeded for the same scheduled time or
            interval, and your run isn't an early start for the next one. If false, warn your user about the skip.
