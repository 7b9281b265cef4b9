openapi: 3.0.3
info:
  title: Ticketing HTTP API for locks
  version: "1"
  description: >-
    Locks with leases, ordered waiters and fencing tokens. docs/http-api.md has the rules that a safe client must follow.
    Lengths of strings are in bytes of UTF-8.
servers:
  - url: http://127.0.0.1:5227
security: [{clientToken: []}, {}]
paths:
  /v1/acquire:
    post:
      operationId: acquire
      summary: Acquire a lock. Only status 200 is a grant.
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/Identity"}
        - {$ref: "#/components/parameters/Trace"}
        - {$ref: "#/components/parameters/TraceState"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Acquire"}
            example: {key: order-42, lease: 30s}
      responses:
        "200":
          description: The lock is granted.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Grant"}}}
          links:
            renew: {operationId: renew, requestBody: {key: "$response.body#/key", token: "$response.body#/token"}}
            release: {operationId: release, requestBody: {key: "$response.body#/key", token: "$response.body#/token"}}
        "409":
          description: "Not granted: held, waiting, done or period_over."
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Problem"}}}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/renew:
    post:
      operationId: renew
      summary: Extend a lease.
      parameters: [{$ref: "#/components/parameters/Cluster"}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Renew"}}}
      responses:
        "200":
          description: The lease is renewed.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Renewed"}}}
        "410": {$ref: "#/components/responses/NotCurrent"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/release:
    post:
      operationId: release
      summary: Release a lock, and report how its job ended.
      parameters:
        - {$ref: "#/components/parameters/Cluster"}
        - {$ref: "#/components/parameters/Trace"}
        - {$ref: "#/components/parameters/TraceState"}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Release"}}}
      responses:
        "200":
          description: The lock is released, by this request or by an earlier copy with a name.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Released"}}}
        "410": {$ref: "#/components/responses/NotCurrent"}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/cancel:
    post:
      operationId: cancel
      summary: End the wait and the grant of a claim.
      parameters: [{$ref: "#/components/parameters/Cluster"}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: "#/components/schemas/Cancel"}}}
      responses:
        "200":
          description: The claim is cancelled. released says whether it had a grant.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Released"}}}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/holders:
    post:
      operationId: holders
      summary: List the holders of a key when their version differs from yours, or after the wait.
      parameters: [{$ref: "#/components/parameters/Cluster"}, {$ref: "#/components/parameters/Identity"}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Observe"}
            example: {key: order-42}
      responses:
        "200":
          description: The current holders.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
          content: {application/json: {schema: {$ref: "#/components/schemas/Holders"}}}
        4XX: {$ref: "#/components/responses/Rejected"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/ready:
    get:
      operationId: ready
      summary: Health check for load balancers.
      security: []
      responses:
        "200":
          description: The node knows a leader and doesn't drain.
          headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}, Ticketing-Age-Ms: {$ref: "#/components/headers/Age"}}
          content: {application/json: {schema: {type: object, required: [ready], properties: {ready: {type: boolean}}}}}
        "503": {$ref: "#/components/responses/Unavailable"}
components:
  securitySchemes:
    clientToken: {type: http, scheme: bearer, description: A client token. Leave it out if the server has none.}
  parameters:
    Cluster:
      name: Ticketing-Cluster
      in: header
      description: Makes a single server reject the request. Send it if you use several addresses.
      schema: {type: string, enum: [required]}
    Identity:
      name: Ticketing-Identity
      in: header
      description: The identity that you follow. Unless the leader has it or a later life of its origin, the answer is other_cluster.
      schema: {$ref: "#/components/schemas/Identity"}
    Trace:
      name: traceparent
      in: header
      description: The W3C trace context. An invalid one is ignored.
      schema: {type: string}
    TraceState:
      name: tracestate
      in: header
      description: Belongs to traceparent. One that is invalid or longer than 512 bytes is ignored.
      schema: {type: string}
  headers:
    Age:
      description: For how many milliseconds the cluster has had its origin, at least. Of the errors, only other_cluster has it. It may be missing.
      schema: {type: integer, minimum: 1}
    Identity:
      description: The identity of the cluster. It is missing without a leader, below feature level 8, and on a server in memory.
      schema: {$ref: "#/components/schemas/Identity"}
  responses:
    NotCurrent:
      description: The token doesn't hold the lock.
      headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Problem"}}}
    Rejected:
      description: This request had no effect. 400 is invalid, 401 unauthorized, 403 denied, 422 against a rule, and 429 busy.
      headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Problem"}}}
    Unavailable:
      description: There is no leader, the outcome is unknown, or this is another cluster. Repeat the request, an acquire with the same claim.
      headers: {Ticketing-Identity: {$ref: "#/components/headers/Identity"}, Ticketing-Age-Ms: {$ref: "#/components/headers/Age"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/Problem"}}}
  schemas:
    Key: {type: string, minLength: 1, maxLength: 128, pattern: '^[^ \n\r]+$'}
    Name: {type: string, minLength: 1, maxLength: 128, pattern: '^[^\n]+$', description: "Host, program and process, for operators."}
    Token: {type: string, pattern: "^[0-9]+$", description: A fencing token. It can exceed 2^53.}
    Identity: {type: string, pattern: "^[0-9a-f]{16}-[0-9a-f]{16}-[0-9]{1,20}$", description: "Origin, life and generation."}
    Version: {type: string, pattern: "^[0-9]+$", description: Identifies the holders of a key. Versions have no order.}
    Stamp: {type: string, pattern: "^[0-9a-fA-F]{32}$", description: A waiter's place. Send the last one that you received.}
    Claim:
      type: string
      pattern: "^([0-9a-fA-F]{32}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$"
      description: A new random UUID for each acquire, and the same in its repeats. Two callers with the same claim both get the lock.
    Lease: {type: string, format: ticketing-duration, default: 30s, description: 1ms to 250s.}
    Validity: {type: integer, format: int64, minimum: 1, description: The lock is yours until this many milliseconds after you sent this request.}
    Tick: {type: string, format: date-time, description: "With schedule: the tick to which the run belongs."}
    PeriodEnd: {type: string, format: date-time, description: "With schedule or once_per: when the run's period ends."}
    Warning: {type: string, description: The job's record has another period or schedule. Show it to the job's author.}
    Stop: {type: boolean, description: "An operator asks you to end the work. Renew until it has ended, and then release as interrupted."}
    Acquire:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        lease: {$ref: "#/components/schemas/Lease"}
        wait: {type: string, format: ticketing-duration, default: 0s, description: "The time left to wait: up to 1h, or 365d with poll."}
        claim: {$ref: "#/components/schemas/Claim"}
        poll: {type: string, format: ticketing-duration, description: "Answer waiting after this time, up to 60s. Needs claim."}
        stamp: {$ref: "#/components/schemas/Stamp"}
        waited: {type: string, format: ticketing-duration, description: The time since the first request of this claim.}
        name: {$ref: "#/components/schemas/Name"}
        slots: {type: integer, format: int64, minimum: 1, maximum: 4294967295, description: How many may hold the key at once.}
        shared: {type: boolean, description: Any number may hold the key. Not with slots.}
        note: {type: string, maxLength: 256, description: For observers.}
        minimum: {type: string, format: ticketing-duration, description: "The key stays unavailable this long after the grant, up to 7d."}
        job: {type: boolean, description: Show the key on the Jobs page.}
        overdue: {type: string, format: ticketing-duration, description: "Report the job if it has no success for this long, up to 400d. 0s removes the limit."}
        schedule: {type: string, maxLength: 256, description: "Five crontab fields, or a name such as @daily. Not with once_per."}
        late_after: {type: string, format: ticketing-duration, description: "Report the job if nobody asks this soon after a tick; 5m if missing. Needs schedule."}
        once_per: {type: string, description: "minute, hour, day, week, or a duration that divides a day."}
        zone: {type: string, description: "The calendar of the periods, such as Europe/Berlin. Required with schedule and once_per."}
        scheduled_at: {type: string, format: date-time, description: "When the run was due; it selects the period. Not with started_at."}
        started_at: {type: string, format: date-time, description: "When the run started; it selects the period. With claim, this or scheduled_at is required."}
        again: {type: boolean, description: Run although the period is done.}
        clock: {type: string, format: date-time, description: Your time now. Needs schedule or once_per.}
        warn_after: {type: string, format: ticketing-duration, description: "Report the run as slow after this time, up to 365d. The default depends on recent successes."}
        alert_after: {type: integer, minimum: 1, maximum: 1000, description: Alert only after failures in this many periods in a row.}
        stoppable: {type: boolean, description: You end your work when the answer to a renewal has stop.}
        skip_paused: {type: boolean, description: Answer held at once while the job is paused.}
        holding: {type: array, maxItems: 16, items: {$ref: "#/components/schemas/Token"}, description: The locks that you hold while you wait.}
    Renew:
      type: object
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        lease: {$ref: "#/components/schemas/Lease"}
        name: {$ref: "#/components/schemas/Name"}
    Release:
      type: object
      additionalProperties: false
      required: [key, token]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        cooldown: {type: string, format: ticketing-duration, description: "The key stays unavailable this long, up to 7d."}
        outcome: {type: string, enum: [succeeded, failed, signalled, timed_out, cut_short, interrupted], description: Only succeeded and cut_short complete a period.}
        exit: {type: integer, format: int64, minimum: 0, maximum: 4294967295, description: The exit code or signal. Needs outcome.}
        output: {type: string, description: For the page of a job's run. The server keeps the last 4096 bytes.}
        name: {$ref: "#/components/schemas/Name"}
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
        wait: {type: string, format: ticketing-duration, default: 0s, description: Up to 60s.}
    Grant:
      type: object
      required: [key, token, valid_ms, exclusive, durable]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        token: {$ref: "#/components/schemas/Token"}
        valid_ms: {$ref: "#/components/schemas/Validity"}
        exclusive: {type: boolean, description: Only the token of an exclusive lock can fence.}
        durable: {type: boolean, description: Tokens increase across restarts of the server.}
        tick: {$ref: "#/components/schemas/Tick"}
        period_end: {$ref: "#/components/schemas/PeriodEnd"}
        warning: {$ref: "#/components/schemas/Warning"}
        ignored: {type: string, description: "Names the options that the feature level is too low for. Log it."}
        stop: {$ref: "#/components/schemas/Stop"}
        by: {type: string, description: "With stop: the operator."}
        reason: {type: string, description: "With stop: the operator's reason."}
    Renewed:
      type: object
      required: [valid_ms]
      properties:
        valid_ms: {$ref: "#/components/schemas/Validity"}
        stop: {$ref: "#/components/schemas/Stop"}
        by: {type: string, description: "With stop: the operator."}
        reason: {type: string, description: "With stop: the operator's reason."}
    Released:
      type: object
      required: [released]
      properties:
        released: {type: boolean}
    Holders:
      type: object
      required: [version, count, holders]
      properties:
        version: {$ref: "#/components/schemas/Version"}
        count: {type: integer, minimum: 0}
        holders: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/Holder"}, description: The oldest holders.}
    Holder:
      type: object
      required: [token, slots, name, note]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        slots: {type: integer, format: int64, minimum: 1, description: 4294967295 for a shared lock.}
        name: {type: string}
        note: {type: string}
    Problem:
      type: object
      required: [code, message]
      properties:
        code:
          type: string
          description: >-
            held, waiting, done, period_over, not_current, superseded, busy, over_quota, no_leader, unknown, other_cluster, invalid,
            unauthorized, denied, browser, zone, clock, schedule, jobs_full, in_memory, level, unsupported, not_cluster, not_found,
            method, too_large or media_type. Later versions can add codes.
        message: {type: string}
        reason: {type: string, description: "With busy: the limit. With paused_until: the operator's reason."}
        paused_until: {type: string, format: date-time, description: "With held, waiting or period_over: the job is paused until then."}
        by: {type: string, description: "With paused_until: the operator."}
        stamp: {$ref: "#/components/schemas/Stamp"}
        cooldown_ms: {type: integer, format: int64, description: "With held: how long the key still cools down."}
        lost: {type: boolean, description: "With not_current: the server has lost its data, or the token is from another server."}
        known_ms: {type: integer, format: int64, minimum: 0, description: "With not_current of a release that has a name: no copy sent within this time took effect."}
        period_end: {$ref: "#/components/schemas/PeriodEnd"}
        tick: {$ref: "#/components/schemas/Tick"}
        warning: {$ref: "#/components/schemas/Warning"}
        success: {$ref: "#/components/schemas/Success"}
    Success:
      type: object
      description: "With done: the success that belongs to the latest tick or start."
      required: [at, by, for, expected]
      properties:
        at: {type: string, format: date-time, description: When it ended.}
        by: {type: string, description: Its holder.}
        for: {type: string, format: date-time, description: "Its tick, or its start."}
        expected: {type: boolean, description: The same job has succeeded for the same period and this run is not early for the next one. Only such a skip may be silent.}
