openapi: 3.1.0
info:
  title: Ticketing admin API
  version: "1"
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: |
    The API behind the web console, `ticketing status` and `ticketing watch`.

    **Clusters.** You can send any request to any node. A follower forwards the request to the leader if the operation's `x-node`
    is `leader`, and responds itself if `x-node` is `local`. Add `local=1` to read a node's own state instead of the leader's. The
    response header `Ticketing-Node` names the node that responded.

    **Outages.** A node that is out of service responds to requests about locks, jobs, namespaces, members and snapshots with
    status 503 and the reason. Its other responses give the reason in the header `Ticketing-Out-Of-Service`.

    **Busy servers.** A node computes only a few queries at a time, and the others wait for up to 15 seconds. If it can't answer a
    query in that time, or too many answers are waiting for slow clients, it responds with status 429, the code `too_many` and the
    header `Retry-After`. Actions, streams, and requests about health, nodes and settings never wait for queries.

    **Format.** Fencing tokens, owners and IDs are sent as strings, because they are 64-bit numbers. Fields that end in `_ms` are
    in milliseconds. Errors have a machine-readable `code`, and a human-readable `message` and `hint`.

    **Roles.** `x-role` is the lowest role that may send the request: none, metrics, viewer, operator or admin. If an operation
    has `x-teams`, users who manage a namespace may also call it for the keys in that namespace.

    **Terms.** A *key* is the name of a lock or job. A *grant* is one client's hold on a lock, and is identified by its fencing
    token. A *cooldown* keeps a key unavailable for a while after its release. A *watched* job reports its runs without holding a
    lock. A job's *period* is the interval in which it should succeed once. A *standby* waits for a lock on purpose, to take over
    if the holder fails. A *bundle* is the directory that `ticketing generate` writes. The *feature level* determines which
    features a cluster has enabled, and rises at the end of an upgrade.
servers:
  - url: /api/v1
security:
  - bearer: []
  - session: []
    sessionSecret: []
paths:
  /node:
    get:
      summary: "Get the state of this node"
      x-role: viewer
      x-node: local
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Node"}
        default: {$ref: "#/components/responses/Problem"}
  /overview:
    get:
      summary: "Get current statistics, the most contended keys, the longest waits and the longest-held keys"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Overview"}
        default: {$ref: "#/components/responses/Problem"}
  /history:
    get:
      summary: "Get time series of the last 15 minutes or 24 hours"
      x-role: viewer
      x-node: leader
      parameters:
        - name: span
          in: query
          required: false
          schema:
            type: string
            enum: [15m, 24h]
          description: "time range; default 15m"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/History"}
        default: {$ref: "#/components/responses/Problem"}
  /keys:
    get:
      summary: "List active keys: those with a holder or waiters"
      x-role: viewer
      x-node: leader
      parameters:
        - name: q
          in: query
          required: false
          schema:
            type: string
            maxLength: 128
          description: "search text"
        - name: match
          in: query
          required: false
          schema:
            type: string
            enum: [substring, prefix, glob, any_case]
            default: substring
          description: >-
            how q is matched; in a glob, * is any text and ? is any character. any_case ignores case, and takes q as a glob
            if it has a *, and otherwise as a substring
        - name: held
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to list only held keys"
        - name: cooling
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to list only keys in a cooldown, which stay unavailable for a while after their release
        - name: contended
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to list only keys that have waiters"
        - name: expiring_ms
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            maximum: 250000
          description: >-
            only held keys whose lease expires within this time. A lock that was renewed before is included only if its
            renewal is late: more than half of the lease has passed since the last one
        - name: sort
          in: query
          required: false
          schema:
            type: string
            enum: [key, token, waiters, held_for, expires_in]
            default: key
          description: "sort field"
        - name: order
          in: query
          required: false
          schema:
            type: string
            enum: [asc, desc]
            default: asc
          description: "sort direction"
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 500
            default: 100
          description: "page size"
        - name: after
          in: query
          required: false
          schema: {type: string}
          description: "to get the next page, pass the value of `next` from the previous response"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only keys in the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Keys"}
        default: {$ref: "#/components/responses/Problem"}
  /key:
    get:
      summary: "Get a key with its holder, queue and recent grants"
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "the name of the lock or job"
        - name: after_holder
          in: query
          required: false
          schema: {type: string}
          description: "to get the next page of holders, pass the value of `next_holder` from the previous response"
        - name: skip_holders
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
            default: 0
          description: "how many of the oldest holders to omit"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Key"}
        default: {$ref: "#/components/responses/Problem"}
  /jobs:
    get:
      summary: "List jobs with their recent runs"
      x-role: viewer
      x-node: leader
      parameters:
        - name: q
          in: query
          required: false
          schema: {type: string}
          description: >-
            only jobs that have this text in their key, their label, or the path of a file that declares them (such as a
            crontab)
        - name: search
          in: query
          required: false
          schema: {type: string}
          description: "replaces q; it finds keys in any case, and `*` matches any text"
        - name: state
          in: query
          required: false
          schema: {$ref: "#/components/schemas/JobState"}
          description: "only jobs in this state"
        - name: machine
          in: query
          required: false
          schema: {type: string}
          description: >-
            only this host's jobs, which are its watched jobs and any other job that it has started or declared
        - name: line
          in: query
          required: false
          schema: {type: string}
          description: >-
            only the watched jobs that come from one crontab entry. For keys of the form NAME@HOST, pass the NAME
        - name: group
          in: query
          required: false
          schema:
            type: string
            enum: [line]
          description: >-
            set to `line` to get `entries` instead of `rows` in the response. If three or more hosts watch the same
            crontab entry, their jobs are combined into one item. Jobs aren't combined if you filter by `machine` or
            `line`, or if `q` contains an @
        - name: sort
          in: query
          required: false
          schema:
            type: string
            enum: [state, key]
            default: state
          description: >-
            `state` lists the jobs that need attention first. Sort by `key` if you read all pages, because a job's state
            can change between your requests
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 500
            default: 100
          description: "page size"
        - name: after
          in: query
          required: false
          schema: {type: string}
          description: >-
            to get the next page, pass the value of `next` from the previous response. Each row is current, but the
            counts and the set of matching jobs can be up to 30 seconds old
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only keys in the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Jobs"}
        default: {$ref: "#/components/responses/Problem"}
  /job:
    get:
      summary: "Get a job with its recent runs; 404 if the key has no job record"
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "the name of the lock or job"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        default: {$ref: "#/components/responses/Problem"}
  /run:
    get:
      summary: "Get one run of a job; 404 if the server doesn't remember it"
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "the name of the lock or job"
        - name: token
          in: query
          required: true
          schema: {type: string}
          description: "the run's `token` field, as returned by GET /job"
        - name: other_starts
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to search the history for starts that didn't take over from this run"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RunDetails"}
        default: {$ref: "#/components/responses/Problem"}
  /run/output:
    get:
      summary: "Get the output that a run sent when it ended; 404 if the server has no output for the run"
      x-role: operator
      x-node: leader
      x-teams: true
      parameters:
        - name: key
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "the name of the lock or job"
        - name: token
          in: query
          required: true
          schema: {type: string}
          description: "the run's `token` field, as returned by GET /job"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RunOutput"}
        default: {$ref: "#/components/responses/Problem"}
  /search:
    get:
      summary: "Search for keys, patterns, programs, clients, jobs and trace IDs, past and present"
      x-role: viewer
      x-node: leader
      parameters:
        - name: q
          in: query
          required: false
          schema:
            type: string
            maxLength: 128
          description: "search text"
        - name: match
          in: query
          required: false
          schema:
            type: string
            enum: [substring, prefix, glob, any_case]
            default: substring
          description: "how q is matched with keys"
        - name: recent
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to get only `keys`, namely those whose holds ended last. This is cheap enough to poll"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only the namespaces that you manage. `programs` is then empty"
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 500
            default: 100
          description: "maximum number of results in each list"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Search"}
        default: {$ref: "#/components/responses/Problem"}
  /timeline:
    get:
      summary: "List what happened to a key, to a client, or on the whole server, newest first"
      description: >-
        The timeline lists unusual events: waits of a second or more, timeouts, expired leases, forced releases, rejections,
        failed work and leader changes. If you filter by key or client, it also lists every hold and the failed tries,
        except in the times that `gaps` names.
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: false
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "only this key"
        - name: client
          in: query
          required: false
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: >-
            only this client: its name with or without [PID], the name of its client token, or its address without the
            port
        - name: since
          in: query
          required: false
          schema:
            type: string
            enum: [1m, 5m, 15m, 1h, 6h, 24h, 7d, 30d]
            default: 1h
          description: "length of the time range, which ends now"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "start of the time range, in Unix milliseconds. Use it instead of `since`"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "end of the time range, in Unix milliseconds. Requires `from`, and defaults to now"
        - name: group
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to combine waits that have the same cause into one entry of the kind `pile_up`. As in /activity,
            the entry for the start of a deadlock or of a node's downtime then also says how long it lasted
        - name: id
          in: query
          required: false
          schema:
            type: string
            maxLength: 200
          description: >-
            return only the entry with this ID, even if it is outside the time range. If the entry has been merged into
            another one, you get the merged entry. An unknown ID gives an empty list
        - name: in
          in: query
          required: false
          schema:
            type: string
            maxLength: 200
          description: >-
            the ID of a `pile_up` entry (a group of waits with the same cause). Returns the waits that were recorded for
            that group, even if they are outside the time range
        - name: before
          in: query
          required: false
          schema: {type: string}
          description: >-
            only events before this time, in Unix microseconds. To get the next page, pass the value of `next` from the
            previous response
        - name: match
          in: query
          required: false
          schema: {type: string}
          description: "instead of `key`: all keys that match this pattern, in which * is any text and ? one character"
        - name: program
          in: query
          required: false
          schema: {type: string}
          description: "instead of `client`: a program, or a pattern for clients' names without [PID]"
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 2000
            default: 200
          description: "page size"
        - name: runs
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1, with the key of a job, to get `runs` instead of `events`. They join the job's record with the
            range's events, and `gaps` then says when runs may be missing
        - name: sample
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to get about `limit` events from the whole range instead of a page: first the failures, and then each
            client's longest holds and waits, spread over the range
        - name: result
          in: query
          required: false
          schema:
            type: string
            enum: [released, succeeded, failed, expired, timeout, rejected, failed_tries, errored, not_granted]
          description: "only the events with this result"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Timeline"}
        default: {$ref: "#/components/responses/Problem"}
  /holds:
    get:
      summary: "Summarize the holds by program and key pattern, with their errors and settings"
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: false
          schema: {type: string}
          description: "as in /timeline"
        - name: match
          in: query
          required: false
          schema: {type: string}
          description: "as in /timeline"
        - name: client
          in: query
          required: false
          schema: {type: string}
          description: "as in /timeline"
        - name: program
          in: query
          required: false
          schema: {type: string}
          description: "as in /timeline"
        - name: since
          in: query
          required: false
          schema: {type: string}
          description: "as in /timeline"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "as in /timeline"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "as in /timeline"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Holds"}
        default: {$ref: "#/components/responses/Problem"}
  /activity:
    get:
      summary: "List what happened on the whole server in a time range, newest first"
      description: >-
        The list covers outages, node and leader changes, deadlocks, failed work, expired locks, waits of a second or more,
        rejections and operators' actions. An entry with a duration, such as an outage, is listed if any part of it falls within
        the time range.
      x-role: viewer
      x-node: leader
      parameters:
        - name: kind
          in: query
          required: false
          schema: {type: string}
          description: "only entries with these topics, separated by commas. The Topic schema lists the values"
        - name: trim
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to make the histogram in `buckets` leave out the future and the time before the recorded history
            begins
        - name: key
          in: query
          required: false
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "only entries about this key. Outages are still listed"
        - name: prefix
          in: query
          required: false
          schema:
            type: string
            maxLength: 128
          description: >-
            only entries about keys with this prefix, such as a namespace's prefix. Outages are still listed
        - name: q
          in: query
          required: false
          schema:
            type: string
            maxLength: 128
          description: "text in a key, client, address, reason, user, token or trace ID; case is ignored"
        - name: since
          in: query
          required: false
          schema:
            type: string
            enum: [1m, 5m, 15m, 1h, 6h, 24h, 7d, 30d]
            default: 1h
          description: "length of the time range, which ends now"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "start of the time range, in Unix milliseconds. Use it instead of `since`"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "end of the time range, in Unix milliseconds. Requires `from`, and defaults to now"
        - name: group
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to combine waits that have the same cause into one entry of the kind `pile_up`, and equal rejections
            into one with `tries`
        - name: id
          in: query
          required: false
          schema:
            type: string
            maxLength: 200
          description: >-
            return only the entry with this ID, even if it is outside the time range. If the entry has been merged into
            another one, you get the merged entry. An unknown ID gives an empty list
        - name: in
          in: query
          required: false
          schema:
            type: string
            maxLength: 200
          description: >-
            the ID of a `pile_up` entry (a group of waits with the same cause). Returns the waits that were recorded for
            that group, even if they are outside the time range
        - name: before
          in: query
          required: false
          schema: {type: string}
          description: "to get the next page, pass the value of `next` from the previous response"
        - name: match
          in: query
          required: false
          schema: {type: string}
          description: "instead of `key`: all keys that match this pattern, in which * is any text and ? one character"
        - name: search
          in: query
          required: false
          schema: {type: string}
          description: "like `q`, but a text with * is a pattern for a whole key, client or program"
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 500
            default: 100
          description: "page size"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to include only keys in the namespaces that you manage. Entries that aren't about a key are still
            listed
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Activity"}
        default: {$ref: "#/components/responses/Problem"}
  /client:
    get:
      summary: "Get a client with its connections, locks, waits and past events"
      x-role: viewer
      x-node: leader
      parameters:
        - name: name
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: >-
            the client's name with or without [PID], the name of its client token, or its address without the port
        - name: all_nodes
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include the connections of the other nodes"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Client"}
        default: {$ref: "#/components/responses/Problem"}
  /namespaces:
    get:
      summary: "List the namespaces with their rules, current usage and running totals"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NamespaceList"}
        default: {$ref: "#/components/responses/Problem"}
  /usage:
    get:
      summary: >-
        Get the ten clients and key prefixes with the most locks and waiters; the figures can be a few seconds old
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Usage"}
        default: {$ref: "#/components/responses/Problem"}
  /contention:
    get:
      summary: "Get the contention profile: who waited how long for which keys, and who held them"
      x-role: viewer
      x-node: leader
      parameters:
        - name: since
          in: query
          required: false
          schema:
            type: string
            default: 1h
          description: "length of the time range, which ends now, such as 90m. The maximum is 30d"
        - name: trim
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to leave out the part of the time range before the recorded data begins"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "start of the time range, in Unix milliseconds. Use `from` and `to` together, instead of `since`"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "end of the time range, in Unix milliseconds"
        - name: pattern
          in: query
          required: false
          schema: {type: string}
          description: "limits the answer to the matching keys. `*` stands for any text"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only keys in the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Contention"}
        default: {$ref: "#/components/responses/Problem"}
  /contention/requests:
    get:
      summary: "Count the requests by key pattern and program, beside the previous period, and list what has changed"
      x-role: viewer
      x-node: leader
      parameters:
        - name: since
          in: query
          required: false
          schema:
            type: string
            default: 1h
          description: "length of the time range, which ends now, such as 90m. The maximum is 30d"
        - name: trim
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to leave out the part of the time range before the recorded data begins"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "start of the time range, in Unix milliseconds. Use `from` and `to` together, instead of `since`"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "end of the time range, in Unix milliseconds"
        - name: pattern
          in: query
          required: false
          schema: {type: string}
          description: >-
            a key, or a pattern in which `*` stands for any text. It limits `total`, `series` and `programs` to the matching rows, and
            fills `clients`, `keys` and `blockers`
        - name: program
          in: query
          required: false
          schema: {type: string}
          description: "a row's program, to select only its requests"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include only keys in the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Requests"}
        default: {$ref: "#/components/responses/Problem"}
  /contention/key:
    get:
      summary: >-
        Get a key's utilization and its wait and hold time percentiles for the last hour. The server starts measuring a
        key when a client first waits for it, or when you send this request
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: true
          schema: {type: string}
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyUse"}
        default: {$ref: "#/components/responses/Problem"}
  /release-preview:
    get:
      summary: "Preview which locks /actions/release-all would release; either prefix or client is required"
      x-role: viewer
      x-node: leader
      parameters:
        - name: prefix
          in: query
          required: false
          schema: {type: string}
          description: "only keys that start with this prefix"
        - name: client
          in: query
          required: false
          schema: {type: string}
          description: >-
            only locks held by this client. Give its name (with or without the process ID), its address without the
            port, or, if it is still connected, the name of its client token
        - name: cooldowns
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to include keys that are in a cooldown. These keys have no holder, so they never match `client`
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReleasePreview"}
        default: {$ref: "#/components/responses/Problem"}
  /memory:
    get:
      summary: "Get a part of this node's recorded history; used internally to copy the history between nodes"
      x-role: admin
      x-node: leader
      parameters:
        - name: after
          in: query
          required: false
          schema: {type: string}
          description: >-
            a JSON object that describes what the caller has already copied. Its format can change between versions
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json: {}
        default: {$ref: "#/components/responses/Problem"}
  /notified:
    get:
      summary: "Get the record of notifications sent to a receiver; used internally to copy the record between nodes"
      x-role: admin
      x-node: leader
      parameters:
        - name: receiver
          in: query
          required: false
          schema: {type: string}
          description: "the name of the receiver"
        - name: after
          in: query
          required: false
          schema: {type: string}
          description: "the version of the record that the caller already has"
        - name: tested
          in: query
          required: false
          schema:
            type: string
            enum: ["1"]
          description: "the receiver has just accepted a test from the caller, so a failed message is sent again at once"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: >-
            the record, or null if the caller's copy is up to date. The format can change between Ticketing versions
          content:
            application/json: {}
        default: {$ref: "#/components/responses/Problem"}
  /problems:
    get:
      summary: "List the current problems, and the problems and changes of a time range"
      x-role: viewer
      x-node: leader
      parameters:
        - name: since
          in: query
          required: false
          schema:
            type: string
          description: "a duration such as 15m, up to 30d; the default is 1h"
        - name: from
          in: query
          required: false
          schema:
            type: integer
          description: "Unix time in ms; with to, instead of since"
        - name: to
          in: query
          required: false
          schema:
            type: integer
          description: "Unix time in ms"
        - name: only
          in: query
          required: false
          schema:
            type: string
            enum: [locks, jobs, server]
          description: "lists only the rows of this area"
        - name: pattern
          in: query
          required: false
          schema:
            type: string
          description: "lists only the rows about this key or pattern"
        - name: program
          in: query
          required: false
          schema:
            type: string
          description: "lists only the rows about this program"
        - name: requests
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to add the request counts of the range"
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to leave out the keys outside the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProblemList"}
        default: {$ref: "#/components/responses/Problem"}
  /problem:
    get:
      summary: "Explain one problem, with all its repeats"
      x-role: viewer
      x-node: leader
      parameters:
        - name: id
          in: query
          required: true
          schema:
            type: string
          description: "of a row of /problems"
        - name: from
          in: query
          required: false
          schema:
            type: integer
          description: "a Unix time in ms; repeats that ended earlier are left out"
        - name: to
          in: query
          required: false
          schema:
            type: integer
          description: "required with from; repeats that began later are left out"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProblemPage"}
        default: {$ref: "#/components/responses/Problem"}
  /recent:
    get:
      summary: "List what went wrong in the last 15 minutes"
      x-role: viewer
      x-node: leader
      parameters:
        - name: mine
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to leave out the keys outside the namespaces that you manage"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Recent"}
        default: {$ref: "#/components/responses/Problem"}
  /clients:
    get:
      summary: "List the clients of all nodes with their locks, and the failed connections of the last hour"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Clients"}
        default: {$ref: "#/components/responses/Problem"}
  /connections:
    get:
      summary: "List open and recently closed client connections"
      x-role: viewer
      x-node: leader
      parameters:
        - name: client
          in: query
          required: false
          schema:
            type: string
          description: "lists only the connections of this client, named as for GET /client; the counts include all"
        - name: all_nodes
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include the connections of the other nodes"
        - name: counts_only
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to leave both lists empty"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Connections"}
        default: {$ref: "#/components/responses/Problem"}
  /admission:
    get:
      summary: "Get admission limits, requests in flight and rejected acquires"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Admission"}
        default: {$ref: "#/components/responses/Problem"}
  /nodes:
    get:
      summary: "List each node's version, disk latency, free space and certificate expiry"
      x-role: viewer
      x-node: local
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to list only this node"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NodeList"}
        default: {$ref: "#/components/responses/Problem"}
  /cluster:
    get:
      summary: "List the cluster members with their health, as the leader sees them"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cluster"}
        default: {$ref: "#/components/responses/Problem"}
  /traces:
    get:
      summary: "List recorded traces, newest or slowest first"
      x-role: viewer
      x-node: leader
      parameters:
        - name: outcome
          in: query
          required: false
          schema: {type: string}
          description: "only acquires with this outcome; `expired` and `lost` select expired leases and lost locks"
        - name: slowest
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to list the slowest acquires since the server started, without standbys. Requires `outcome`"
        - name: key
          in: query
          required: false
          schema: {type: string}
          description: "only this key"
        - name: token
          in: query
          required: false
          schema: {type: string}
          description: >-
            only the traces of the grant with this fencing token, among both the newest and the slowest ones
        - name: match
          in: query
          required: false
          schema: {type: string}
          description: "instead of `key`: all keys that match this pattern, in which * is any text and ? one character"
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 100
            default: 50
          description: "maximum number of traces"
        - name: since
          in: query
          required: false
          schema: {type: string}
          description: "only this time before now, such as 15m"
        - name: from
          in: query
          required: false
          schema: {type: integer}
          description: "start of a time range, in Unix milliseconds"
        - name: to
          in: query
          required: false
          schema: {type: integer}
          description: "its end, which defaults to now"
        - name: search
          in: query
          required: false
          schema:
            type: string
            maxLength: 512
          description: "a part of the key, client, result, reason or ID; `*` matches any text"
        - name: order
          in: query
          required: false
          schema:
            type: string
            enum: [newest, slowest, failures]
          description: "list both the newest and the slowest traces, with these first"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Traces"}
        default: {$ref: "#/components/responses/Problem"}
  /traces/{id}:
    get:
      summary: "Get a trace with its spans"
      x-role: viewer
      x-node: leader
      parameters:
        - name: id
          in: path
          required: true
          schema: {type: string}
          description: "trace id"
        - name: span
          in: query
          required: false
          schema: {type: string}
          description: >-
            if the trace contains several requests, the ID of the first span of the request that you want. Defaults to
            the newest acquire
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Trace"}
        default: {$ref: "#/components/responses/Problem"}
  /events:
    get:
      summary: "Stream events as they happen, one JSON object per line"
      description: >-
        The stream has a line of kind heartbeat every 15 seconds. A line of kind dropped says how many events were
        skipped because the client reads too slowly.
      x-role: viewer
      x-node: leader
      parameters:
        - name: key
          in: query
          required: false
          schema:
            type: string
            minLength: 1
            maxLength: 128
          description: "only this key"
        - name: renewals
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to include lease renewals. Requires `key`"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/x-ndjson:
              schema: {$ref: "#/components/schemas/Event"}
        default: {$ref: "#/components/responses/Problem"}
  /audit:
    get:
      summary: "List the merged audit logs of all nodes, newest first; with local=1, list only this node's log"
      x-role: operator
      x-node: local
      parameters:
        - name: limit
          in: query
          required: false
          schema:
            type: integer
            minimum: 1
            maximum: 200
            default: 100
          description: "maximum number of entries"
        - name: from
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
          description: "only entries since this Unix time in ms"
        - name: to
          in: query
          required: false
          schema:
            type: integer
            minimum: 0
          description: "only entries up to this Unix time in ms"
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Audit"}
        default: {$ref: "#/components/responses/Problem"}
  /settings:
    get:
      summary: "List who has access and what is configured, without any secret"
      description: "The settings are this node's. The connections and deliveries are those of all nodes. Empty lists are left out."
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Inventory"}
        default: {$ref: "#/components/responses/Problem"}
  /config:
    get:
      summary: "Get the effective configuration, without secrets"
      x-role: operator
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Config"}
        default: {$ref: "#/components/responses/Problem"}
  /openapi.yaml:
    get:
      summary: "Get this API description"
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "200":
          description: "OK"
          content:
            application/yaml:
              schema: {type: string}
        default: {$ref: "#/components/responses/Problem"}
  /feed:
    get:
      summary: >-
        Open the console's live feed: a WebSocket with the subprotocol ticketing.console.v2
      x-role: viewer
      x-node: leader
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to read this node's own state instead of forwarding the request to the leader"
      responses:
        "101": {description: switched to WebSocket}
        default: {$ref: "#/components/responses/Problem"}
  /session:
    get:
      summary: "Get the current user"
      x-role: metrics
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        default: {$ref: "#/components/responses/Problem"}
    post:
      summary: "Sign in with an admin token, set a session cookie, and get the session's secret"
      x-role: none
      x-node: local
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [token]
              properties:
                token: {type: string}
      responses:
        "200":
          description: "signed in"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      summary: "Sign out"
      x-role: none
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /session/provider:
    get:
      summary: "Get the identity provider's issuer, which is empty if single sign-on isn't set up"
      x-role: none
      x-node: local
      security: []
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                required: [issuer]
                properties:
                  issuer: {type: string}
                  screen_code:
                    type: boolean
                    description: "true if users sign in with the code on an appliance's screen; otherwise absent"
        default: {$ref: "#/components/responses/Problem"}
  /session/provider/start:
    post:
      summary: >-
        Start signing in through the identity provider, and set a cookie for the attempt; used only by the console
      x-role: none
      x-node: local
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [console]
              properties:
                console:
                  type: string
                  description: "URL of the console, which ends in a slash"
                prompt:
                  type: string
                  enum: ["", silent, another, login]
                  description: >-
                    `silent` asks the provider to sign the user in without showing a page. `another` asks it to let the
                    user choose an account, and `login` to authenticate the user again
      responses:
        "200":
          description: "the URL to send the browser to"
          content:
            application/json:
              schema:
                type: object
                required: [url]
                properties:
                  url: {type: string}
        default: {$ref: "#/components/responses/Problem"}
  /session/provider/finish:
    post:
      summary: >-
        Finish signing in through the identity provider, and set a session cookie if the user has been granted access
      x-role: none
      x-node: local
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [answer]
              properties:
                answer:
                  type: string
                  description: "the query string with which the provider redirected the browser back to the console"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignInOutcome"}
        default: {$ref: "#/components/responses/Problem"}
  /session/shared:
    get:
      summary: "Get a session that began on this node; used internally by other nodes"
      x-role: admin
      x-node: local
      parameters:
        - name: session
          in: query
          required: true
          schema: {type: string}
          description: "SHA-256 of the cookie followed by the secret, in hexadecimal"
      responses:
        "200":
          description: "the session, in a format that can change between versions"
          content:
            application/json:
              schema: {type: object}
        default: {$ref: "#/components/responses/Problem"}
    delete:
      summary: "End a session that began on this node; used internally by other nodes"
      x-role: admin
      x-node: local
      parameters:
        - name: session
          in: query
          required: true
          schema: {type: string}
          description: "SHA-256 of the cookie followed by the secret, in hexadecimal"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /session/link:
    post:
      summary: >-
        Create a one-time sign-in link; available only if the server has no admin tokens and accepts only local
        connections
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "the link; it works once"
          content:
            application/json:
              schema:
                type: object
                required: [link]
                properties:
                  link: {type: string}
        default: {$ref: "#/components/responses/Problem"}
  /session/code:
    post:
      summary: >-
        Get the one-time sign-in code for an appliance's screen; available only to commands that run on the appliance
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "the code; it works once, for a few minutes"
          content:
            application/json:
              schema:
                type: object
                required: [code]
                properties:
                  code: {type: string}
        default: {$ref: "#/components/responses/Problem"}
  /actions/force-release:
    post:
      summary: "Release a key by force"
      description: >-
        Set `token` to the holder's fencing token. If that holder no longer has the lock, or the key is in a cooldown, nothing is
        released and the request fails with 409 `stale_token`.

        The server refuses further renewals, and frees the lock when the holder has released it or its lease has ended. The request
        succeeds only then. If that takes over a second, it fails with 409 `still_held`, and the release goes on. Repeat the request
        until it succeeds or fails with `stale_token`, which both mean that the grant is gone. Each repeat waits for up to 10 seconds.
        Keep repeating after a 502 or 503, because a new leader doesn't know about the release.

        A reservation has no holder to wait for. Without `now`, the request fails with 409 `rejected`.
      x-role: admin
      x-node: leader
      x-teams: true
      parameters:
        - name: now
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to release at once, even though a holder may still be working. Servers before version 0.11.0 always
            release at once and reject this parameter, so send 0 if you may reach one
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key, token]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                token: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/release-all:
    post:
      summary: "Release all locks that match a client or a key prefix"
      description: >-
        Call GET /release-preview first, and then send the same filters here, with `up_to_token` from the preview. Locks granted
        after the preview aren't released, so the request is safe to retry. If you don't have the admin role, only keys in the
        namespaces that you manage are released. Each lock is freed as in /actions/force-release, so repeat the request until
        `remaining` is 0. If `client` is the name of a client token, also check `by_client_token` in each response.
      x-role: admin
      x-node: leader
      x-teams: true
      parameters:
        - name: now
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to release at once, even though a holder may still be working. Servers before version 0.11.0 always
            release at once and reject this parameter, so send 0 if you may reach one
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, up_to_token]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                prefix: {type: string}
                client: {type: string}
                cooldowns:
                  type: string
                  enum: ["0", "1"]
                up_to_token: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReleasedAll"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/end-cooldown:
    post:
      summary: "End a key's cooldown"
      description: >-
        Makes a key in a cooldown available at once, but never releases a held lock. The request fails with 409 `stale_token` if
        the key isn't in a cooldown, or if you send a `token` that differs from the key's `cooldown_token`.
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                token: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/reset-job:
    post:
      summary: "Reset a job, so that it can run again in the current period or switch to another time zone"
      description: "The request fails with 404 if the job doesn't exist, and with 409 if the job is running."
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/forget-job:
    post:
      summary: "Delete a job's record"
      description: "The request fails with 404 if the job doesn't exist, and with 409 if the job is running or paused."
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                machine:
                  type: string
                  minLength: 1
                  description: >-
                    limits the action to this host. If only this host watches the job, and the job's key has never been
                    locked, the record is deleted, even while the job is running or paused. Otherwise, the server only
                    forgets that this host has declared or started the job
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/stop:
    post:
      summary: "Ask a lock's holder, or a running watched job, to stop its work"
      description: >-
        The client is told your user name and your reason, and keeps its lock until the work has ended. The request fails with 409
        `stale_token` if the lock is no longer held with this `token`, or the run has already ended. It fails with 409 `rejected`
        if the client doesn't accept stop requests. In these cases, the pause in `pause_ms` isn't applied either.
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key, token]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                token: {type: string}
                pause_ms:
                  type: [integer, string]
                  description: "also pause the job for at least this many milliseconds, up to 30 days"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/pause-job:
    post:
      summary: "Pause a job, so that its runs are skipped for a while"
      description: >-
        A run that is already in progress continues. Clients whose runs are skipped are told your user name and your reason. If
        the job is already paused for longer, that pause stays, and the response has it in `kept_pause`. Otherwise the new pause
        replaces the old one. A watched job still runs during a pause, because it doesn't
        need a lock. The request fails with 404 if the job doesn't exist.
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key, for_ms]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                machine:
                  type: string
                  minLength: 1
                  description: >-
                    a host name. If you set it, the request fails with 409 unless only this host watches the job, and
                    the job's key has never been locked
                for_ms:
                  type: [integer, string]
                  description: "the length of the pause in milliseconds, up to 30 days"
                shorten:
                  type: string
                  format: date-time
                  description: >-
                    to shorten the job's pause on purpose, pass its `until`. A pause that ends even later, because
                    somebody has extended it meanwhile, still stays
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/resume-job:
    post:
      summary: "Resume a paused job"
      description: "The request fails with 404 if the job doesn't exist, and with 409 if the job isn't paused."
      x-role: admin
      x-node: leader
      x-teams: true
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                machine:
                  type: string
                  minLength: 1
                  description: >-
                    a host name. If you set it, the request fails with 409 unless only this host watches the job, and
                    the job's key has never been locked
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/drop-waiter:
    post:
      summary: "Remove a waiter from a queue, so that its acquire fails with the error dropped, or with busy in the basic protocol"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, key, waiter]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                key: {type: string}
                waiter: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/close-connection:
    post:
      summary: "Close a client connection; its locks stay held until their leases expire"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, connection]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                connection: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/drain:
    post:
      summary: "Drain this node: stop serving until it is restarted"
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/waive-grace-period:
    post:
      summary: "Skip the wait after a crash, or after a start with an empty data directory"
      description: >-
        A node that starts with an empty data directory may wait for earlier locks to expire before it grants new ones. This
        request ends that wait, and `confirm` is your statement that no client still uses an earlier lock. An empty node handles
        the request itself, without a leader, on behalf of all members that form a new cluster with it. The request also
        acknowledges that the earlier records are lost, and you can still send it for that purpose after the wait has ended.
        During the grace period after a crash, the request only ends that period.
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, confirm]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                confirm:
                  type: string
                  enum: [no-lease-is-live]
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/take-restart-turn:
    post:
      summary: "Acquire the lock ticketing-restart for a member, so that only one member restarts at a time"
      description: >-
        The request waits up to 12 seconds for the lock. The lock is never released, but expires after 10 seconds, so drain the
        member as soon as the request succeeds.
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, id]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                id: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/transfer:
    post:
      summary: "Transfer leadership to the voter named in `to`, or by default to the most up-to-date voter"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                to: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/add-member:
    post:
      summary: "Add a member as a non-voter"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, id, raft, client]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                id: {type: string}
                raft: {type: string}
                client: {type: string}
                admin: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/promote-member:
    post:
      summary: "Promote a member to voter"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, id]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                id: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/finalize-upgrade:
    post:
      summary: >-
        Finalize an upgrade by raising the feature level to that of the running version; you can't roll back to a version
        that lacks that level
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/remove-member:
    post:
      summary: "Remove a member; its id cannot be used again"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason, id]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                id: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/snapshot:
    post:
      summary: "Download a snapshot of all locks"
      description: >-
        By default, the server records a successful backup as soon as it has sent the snapshot. To have the backup recorded only
        after you have stored the file, send the header `Accept: application/octet-stream; confirm=stored`, and call
        /snapshot/stored afterward.
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the snapshot file"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        default: {$ref: "#/components/responses/Problem"}
  /actions/stop-expecting-backups:
    post:
      summary: "Stop warning about missing backups, until they have been saved daily again"
      x-role: admin
      x-node: leader
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /snapshot/stored:
    post:
      summary: "Confirm that a downloaded snapshot is stored, so that it counts as the last backup"
      x-role: admin
      x-node: leader
      responses:
        "200":
          description: "done"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/restore-snapshot:
    post:
      summary: "Restore a cluster from a snapshot"
      description: |
        The snapshot replaces the cluster's state. This is allowed only if the cluster hasn't granted a lock since it was created
        or last restored, or if it reports lost records. After the restore, the cluster doesn't grant locks for a grace period of
        250 seconds (the longest possible lease), unless you set `without_grace_period=1`.

        A node with an empty data directory first forms its cluster. If that node then responds with 503, another node has become
        the leader, and you should retry the request.

        A restore can take minutes. If you send the header `Prefer: processing`, the server sends `102 Processing` every 20
        seconds until the response is ready.
      x-role: admin
      x-node: leader
      parameters:
        - name: reason
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 500
          description: "your reason for the action, which is recorded in the audit log"
        - name: without_grace_period
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: >-
            set to 1 to grant locks immediately after the restore. This is only safe if no client still uses an old lock
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: "done"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Restored"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/install-update:
    post:
      summary: "Upload an update file, which this appliance installs before it restarts"
      x-role: admin
      x-node: local
      parameters:
        - name: reason
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 500
          description: "your reason for the action, which is recorded in the audit log"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: "the update is complete and signed; the appliance installs it now"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/configure-appliance:
    post:
      summary: "Validate and apply this node's appliance.iso, without a restart"
      x-role: admin
      x-node: local
      parameters:
        - name: reason
          in: query
          required: true
          schema:
            type: string
            minLength: 1
            maxLength: 500
          description: "your reason for the action, which is recorded in the audit log"
        - name: refuse_older
          in: query
          schema:
            type: string
            enum: ["1", "0"]
          description: "a file that lacks the node's latest changes is refused, and the error's `undoes` lists them; `0` applies it anyway"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema:
              type: string
              format: binary
      responses:
        "200":
          description: "stored and applied"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Configured"}
        default: {$ref: "#/components/responses/Problem"}
  /bundle:
    get:
      summary: "Get the bundle revision that this node uses"
      x-role: operator
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Bundle"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/apply-bundle:
    post:
      summary: "Validate and apply this node's files from a bundle, without a restart"
      description: >-
        You must connect to the cluster port with an operator certificate, and the setting `cluster.allow_apply` must be
        on.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [files, reason]
              properties:
                files:
                  type: object
                  additionalProperties: {type: string}
                  description: >-
                    the files in the bundle's directory nodes/ID, as a map from path to base64-encoded content
                dry_run:
                  type: boolean
                  description: "validate the files without applying them"
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "what changes"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BundlePlan"}
        default: {$ref: "#/components/responses/Problem"}
  /settings/changes:
    get:
      summary: "Find out whether the console can change the settings"
      description: >-
        The node asks the other nodes for their revisions.
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [enabled, revision, pending, unreachable, needs_copy, forked, fresh_ms]
                properties:
                  enabled: {type: boolean}
                  revision:
                    type: integer
                    description: "the newest one; 0 if editing is off"
                  pending:
                    type: array
                    items: {type: string}
                    description: "the nodes that aren't known to have the revision"
                  unreachable:
                    type: array
                    items: {type: string}
                  needs_apply:
                    type: array
                    items: {type: string}
                    description: >-
                      the pending nodes that have missed a change that only `ticketing apply` can make. Until then,
                      they get only the tokens, users and access rules
                  warnings:
                    type: array
                    items: {$ref: "#/components/schemas/ConsoleChangeProblem"}
                    description: "one for each reachable node that may still accept revoked tokens"
                  needs_copy:
                    type: boolean
                    description: "nobody has pulled or downloaded the console's last change"
                  forked:
                    type: boolean
                    description: "two nodes have conflicting revisions"
                  problem: {$ref: "#/components/schemas/ConsoleChangeProblem"}
                  fresh_ms:
                    type: integer
                    description: "how much longer your sign-in is recent enough for a change"
        default: {$ref: "#/components/responses/Problem"}
  /settings/preview:
    post:
      summary: "Show what a change would do"
      description: >-
        All reachable nodes validate the change, but none stores it.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [change]
              properties:
                change: {$ref: "#/components/schemas/ConsoleChange"}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [base, summary, warnings, unreachable]
                properties:
                  base:
                    type: string
                    description: "the ID of the revision that the change builds on"
                  summary:
                    type: array
                    items: {type: string}
                  warnings:
                    type: array
                    items: {type: string}
                  unreachable:
                    type: array
                    items: {type: string}
        default: {$ref: "#/components/responses/Problem"}
  /actions/change-settings:
    post:
      summary: "Change a client, a user or a receiver"
      description: >-
        This needs `console_changes = true` in cluster.toml, and a majority of the nodes. Send an admin token, or use a session
        for which you authenticated in the last 5 minutes. The status is 200 as soon as any node may have the change.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [change, base, reason]
              properties:
                change: {$ref: "#/components/schemas/ConsoleChange"}
                base:
                  type: string
                  description: "from the preview"
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConsoleChangeResult"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/finish-settings:
    post:
      summary: "Bring the newest revision to the nodes that lack it"
      description: >-
        This has the same conditions as `change-settings`.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConsoleChangeResult"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/download-description:
    post:
      summary: "Download the description for `ticketing generate pull --from`"
      description: >-
        This has the same conditions as `change-settings`, except for the majority.
        The file contains the client tokens and the receivers' secrets.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/gzip:
              schema:
                type: string
                format: binary
        default: {$ref: "#/components/responses/Problem"}
  /settings/downloaded:
    post:
      summary: "Confirm that a download of the description has arrived"
      description: >-
        This ends the console's reminder, unless the settings have changed again. It needs a recent sign-in, like the download.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [revision]
              properties:
                revision:
                  type: integer
                  description: "the number in the file's name"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
        default: {$ref: "#/components/responses/Problem"}
  /actions/receive-settings:
    post:
      summary: "Take a change from another node's console"
      description: >-
        Only the cluster's members can send this request, and only with `console_changes = true`.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [step, description]
              properties:
                step:
                  type: string
                  enum: [check, stage, commit]
                description:
                  type: string
                  description: "in base64"
                user: {type: string}
                reason: {type: string}
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                properties:
                  kept:
                    type: array
                    items: {type: string}
                    description: "the edits on the node that stay in effect"
        default: {$ref: "#/components/responses/Problem"}
  /settings/description:
    post:
      summary: "Get this node's description for another node's console"
      description: >-
        Only the cluster's members can send this request, and only with `console_changes = true`.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                copied:
                  type: integer
                  description: "the number of a revision that an admin has downloaded"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [description]
                properties:
                  description:
                    type: string
                    description: "in base64"
        default: {$ref: "#/components/responses/Problem"}
  /actions/pull-bundle:
    post:
      summary: "Get the description from which `ticketing generate pull` recreates the bundle"
      description: >-
        The description contains the client tokens and the receivers' secrets. You must connect to the cluster port with an
        operator certificate, and the setting `cluster.allow_apply` must be on.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [description]
                properties:
                  description:
                    type: string
                    description: "the node's file description.json.gz, in base64"
        default: {$ref: "#/components/responses/Problem"}
  /bundle/pulled:
    post:
      summary: "Confirm that a pull has saved the description"
      description: >-
        This ends the console's reminder, unless the settings have changed again. It needs an operator certificate, like the pull.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [revision]
              properties:
                revision:
                  type: integer
                  description: "the number of the saved revision"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
        default: {$ref: "#/components/responses/Problem"}
  /actions/restart-node:
    post:
      summary: "Drain this node and start it again with its current settings"
      description: >-
        You must connect to the cluster port with an operator certificate, and the setting `cluster.allow_apply` must be on. The
        request is rejected if the restart would leave the cluster without a majority.
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the restart begins"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /backups:
    get:
      summary: "List the daily backups of this appliance, newest first"
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Backups"}
        default: {$ref: "#/components/responses/Problem"}
  /trial-token:
    get:
      summary: "Get the client token of an appliance that has no bundle yet"
      x-role: admin
      x-node: local
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TrialToken"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/download-backup:
    post:
      summary: "Download a daily backup of this appliance"
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [id, reason]
              properties:
                id: {type: string}
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the snapshot file"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        default: {$ref: "#/components/responses/Problem"}
  /actions/restart-appliance:
    post:
      summary: "Restart this appliance's machine in its turn"
      description: "The appliance waits up to 10 minutes until all other nodes are healthy. `/appliances` shows the state of the request."
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the restart is requested"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        default: {$ref: "#/components/responses/Problem"}
  /appliances:
    get:
      summary: "List the version, disk space and clock state of each appliance in the cluster"
      x-role: viewer
      x-node: local
      parameters:
        - name: local
          in: query
          required: false
          schema:
            type: string
            enum: ["0", "1"]
          description: "set to 1 to list only this appliance"
      responses:
        "200":
          description: "OK"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Appliances"}
        default: {$ref: "#/components/responses/Problem"}
  /actions/download-support:
    post:
      summary: "Download a support archive of this appliance"
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the tar.gz file that `ticketing support` writes"
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        default: {$ref: "#/components/responses/Problem"}
  /actions/test-receiver:
    post:
      summary: "Send a test notification from this node to a configured receiver"
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
                receiver:
                  type: string
                  minLength: 1
                  description: "a receiver's name, or `heartbeat`; the default is all receivers, without the heartbeat"
      responses:
        "200":
          description: "each receiver's result, even if it failed; this can take 35 seconds"
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [node, results]
                properties:
                  node:
                    type: string
                    description: "the node that sent the test; empty on a single server"
                  results:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [receiver, format]
                      properties:
                        receiver: {type: string}
                        format:
                          type: string
                          description: "`GET` for the heartbeat"
                        status:
                          type: integer
                          description: "the HTTP or SMTP status; absent without a response"
                        answer:
                          type: string
                          description: "the start of the response, without the receiver's secrets"
                        error:
                          type: string
                          description: "absent if the receiver accepted the notification"
                        advice:
                          type: string
                          description: "what to do about the error"
        default: {$ref: "#/components/responses/Problem"}
  /deploy/check:
    post:
      summary: "Preview the bundle for a cluster.toml, without secrets"
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [spec]
              properties:
                spec:
                  type: object
                  description: "a cluster.toml as JSON"
                init:
                  type: boolean
                  description: >-
                    fill in the settings that `spec` omits, such as `http`, as `ticketing generate init` would
                webhook_url:
                  type: string
                  description: "a webhook URL to store in the bundle's secret file webhook-url"
                reason: {type: string}
      responses:
        "200":
          description: "errors, notes and files"
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Preview"}
        default: {$ref: "#/components/responses/Problem"}
  /deploy/bundle:
    post:
      summary: "Generate a bundle with new private keys, client tokens and admin tokens"
      description: "The server doesn't keep a copy of the bundle. You must connect over HTTPS or from localhost."
      x-role: admin
      x-node: local
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [spec, reason]
              properties:
                spec:
                  type: object
                  description: "a cluster.toml as JSON"
                init:
                  type: boolean
                  description: >-
                    fill in the settings that `spec` omits, such as `http`, as `ticketing generate init` would
                webhook_url:
                  type: string
                  description: "a webhook URL to store in the bundle's secret file webhook-url"
                reason:
                  type: string
                  minLength: 1
                  maxLength: 500
      responses:
        "200":
          description: "the bundle as .tar.gz"
          content:
            application/gzip:
              schema:
                type: string
                format: binary
        default: {$ref: "#/components/responses/Problem"}
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: "an admin token, which you can create with `ticketing admin credential add`"
    session:
      type: apiKey
      in: cookie
      name: __Host-ticketing
      description: "session cookie of a browser; its name ends in the node id or port"
    sessionSecret:
      type: apiKey
      in: header
      name: Ticketing-Session
      description: >-
        the `secret` from the sign-in, without which the cookie is ignored; a WebSocket can offer the subprotocol
        `ticketing.session.SECRET` instead
  responses:
    Problem:
      description: error
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Problem"}
  schemas:
    Restored:
      type: object
      required: [done]
      properties:
        done: {type: boolean}
        rollback_ended:
          type: boolean
          description: "true if the restore raised the feature level, so that you can no longer roll back the upgrade"
        revision:
          type: integer
          description: >-
            the bundle revision whose access settings, such as client tokens and admin tokens, are in effect
        replaced:
          type: string
          description: "the file in which the node has saved the state from before the restore"
        replaced_jobs:
          type: integer
          description: "the number of job records that the cluster had before the restore"
        discarded:
          type: object
          description: "the jobs whose latest success or current pause isn't in the backup"
          required: [jobs, total]
          properties:
            total: {type: integer}
            jobs:
              type: array
              description: "up to 1,000 of them, the paused ones first"
              items:
                type: object
                required: [key]
                properties:
                  key: {type: string}
                  succeeded_at:
                    type: string
                    format: date-time
                  paused_until:
                    type: string
                    format: date-time
        node: {type: string}
        correctable:
          type: boolean
          description: "true if you can restore another snapshot, until the cluster grants its first lock"
    Done:
      type: object
      additionalProperties: false
      required: [done]
      properties:
        done: {type: boolean}
        kept_pause:
          description: "after a pause or a stop, a longer pause that stays in effect instead of the requested one"
          $ref: "#/components/schemas/Pause"
        rollback_ended:
          type: boolean
          description: "true if a restore raised the feature level, so that you can no longer roll back the upgrade"
        revision:
          type: integer
          description: >-
            after a restore, the bundle revision whose access settings, such as client tokens and admin tokens, the
            leader uses
        replaced:
          type: string
          description: >-
            after a restore: the file in which the leader has saved the previous state, unless that was empty
        node:
          type: string
          description: "after a restore: the leader"
    Configured:
      type: object
      additionalProperties: false
      required: [done, changed, need_restart]
      properties:
        done: {type: boolean}
        changed:
          type: array
          items: {type: string}
          description: "the node's files that changed"
        undone:
          type: array
          items: {type: string}
          description: "what the file has undone, if it lacked the node's latest changes"
        need_restart:
          type: array
          items: {type: string}
          description: "settings that are stored, but not in effect yet"
        need_install:
          type: array
          items: {type: string}
          description: "changed files that take effect only when the machine starts with the ISO attached"
    ConsoleChange:
      type: object
      additionalProperties: false
      required: [kind, name]
      properties:
        kind:
          type: string
          enum:
            - add-client
            - rotate-token
            - finish-rotation
            - remove-client
            - add-user
            - remove-user
            - add-receiver
            - change-receiver
            - remove-receiver
        name:
          type: string
          description: "rotate-token also takes a user, as admins/NAME, and replaces that user's token in one step"
        namespaces:
          type: array
          items: {type: string}
          description: "prefixes of existing namespaces"
        role:
          type: string
          description: "of a new user"
        format:
          type: string
          description: "of a receiver, like the following fields"
        url:
          type: string
          description: "omit this and routing_key to keep both; format, to and from must then stay"
        routing_key: {type: string}
        to:
          type: array
          items: {type: string}
        from: {type: string}
    ConsoleChangeProblem:
      type: object
      additionalProperties: false
      required: [message, hint]
      properties:
        message: {type: string}
        hint: {type: string}
    ConsoleChangeResult:
      type: object
      additionalProperties: false
      required: [revision, pending]
      properties:
        revision: {type: integer}
        pending:
          type: array
          items: {type: string}
          description: "the nodes that aren't known to have the revision"
        problem: {$ref: "#/components/schemas/ConsoleChangeProblem"}
        secret:
          type: object
          additionalProperties: false
          required: [file, text]
          properties:
            file:
              type: string
              description: "client.json, admin-token or metrics-token"
            text:
              type: string
              description: "only this answer contains it"
    BundleRevision:
      type: object
      additionalProperties: false
      required: [format, cluster, number, id, ancestors]
      properties:
        format: {type: integer}
        cluster: {type: string}
        number: {type: integer}
        id: {type: string}
        ancestors:
          type: array
          items: {type: string}
        withdrawn:
          type: array
          description: >-
            operators whose certificates are revoked. The node still accepts a certificate whose validity starts after the
            time in `through`
          items:
            type: object
            additionalProperties: false
            required: [name, through]
            properties:
              name: {type: string}
              through:
                type: string
                format: date-time
    Bundle:
      type: object
      additionalProperties: false
      required: [node, allowed, source, need_restart, start]
      properties:
        node:
          type: string
          description: "empty on a single server"
        allowed:
          type: boolean
          description: "the value of the setting `cluster.allow_apply`"
        revision:
          $ref: "#/components/schemas/BundleRevision"
          description: "missing if no bundle has installed the node's files"
        source:
          type: string
          enum: [installed, received]
        copy:
          type: string
          enum: [needed, made, unknown]
          description: "`needed` if the newest revision came from a console, and `made` once an admin has fetched it from this node"
        taken:
          $ref: "#/components/schemas/BundleRevision"
          description: "the revision whose number is in `taken_revision`"
        taken_revision:
          type: integer
          description: >-
            if the node has copied newer access settings, such as client tokens and admin tokens, from another node, the
            number of their revision
        need_restart:
          type: array
          items: {type: string}
          description: "settings that wait for a restart"
        returned:
          type: string
          description: "why the node rolled back to its previous settings"
        unconfirmed:
          type: string
          description: "why the node may still accept revoked secrets, such as client tokens or admin tokens"
        start:
          type: string
          description: "a value that changes each time the node restarts"
        first_start:
          type: object
          description: "present only while a node with an empty data directory waits for earlier locks to expire"
          additionalProperties: false
          required: [reason, remaining_ms]
          properties:
            reason: {type: string}
            remaining_ms: {type: integer}
        founders:
          type: object
          description: >-
            the Raft addresses, by member ID, of the members with which this empty node would form a cluster. Absent once the node
            belongs to a cluster
          additionalProperties: {type: string}
        lost_data:
          type: boolean
          description: >-
            true if the node's data directory is empty, although this node or another member in `founders` has served
            before
        console_fallback:
          type: boolean
          description: "true if the console serves the node's own certificate for names that a company's certificate lacks"
        unused_files:
          type: array
          items: {type: string}
          description: >-
            the bundle's files `tokens` and `admin-credentials`, if the node's settings don't name them. No revocation
            in such a file takes effect on the node
    BundlePlan:
      type: object
      additionalProperties: false
      required: [done, files, settings, added, revoked, changed, kept, need_restart, need_install]
      properties:
        done:
          type: boolean
          description: "false after a dry run"
        files:
          type: array
          items: {type: string}
          description: "files that change"
        settings:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, from, to]
            properties:
              key: {type: string}
              from: {type: string}
              to: {type: string}
        added:
          type: array
          items: {$ref: "#/components/schemas/BundleCredential"}
          description: "secrets that are new"
        revoked:
          type: array
          items: {$ref: "#/components/schemas/BundleCredential"}
          description: "secrets that stop working"
        changed:
          type: array
          items: {$ref: "#/components/schemas/BundleCredential"}
          description: "secrets whose permissions change"
        kept:
          type: array
          items: {type: string}
          description: "changes that were made on the machine, and stay in effect"
        need_restart:
          type: array
          items: {type: string}
          description: "settings that take effect only after a restart"
        need_key:
          type: array
          items: {type: string}
          description: "certificates that the node doesn't take, because neither it nor the request has their keys"
        need_install:
          type: array
          items: {type: string}
          description: "changed files that only install.sh can replace"
    BundleCredential:
      type: object
      additionalProperties: false
      required: [kind, name]
      properties:
        kind:
          type: string
          enum: [client token, admin credential, operator certificate, CA]
        name: {type: string}
    Appliances:
      type: object
      additionalProperties: false
      required: [appliances]
      properties:
        appliances:
          type: array
          items: {$ref: "#/components/schemas/ApplianceState"}
    Inventory:
      type: object
      additionalProperties: false
      required: [changed_by, since]
      properties:
        changed_by:
          type: string
          enum: [files, install, apply]
          description: "how a change reaches this node outside the console"
        client_tokens:
          type: array
          items: {$ref: "#/components/schemas/InventoryToken"}
        users:
          type: array
          items: {$ref: "#/components/schemas/InventoryUser"}
        receivers:
          type: array
          items: {$ref: "#/components/schemas/InventoryReceiver"}
        namespaces:
          type: array
          items: {$ref: "#/components/schemas/InventoryNamespace"}
        limits:
          type: array
          items: {$ref: "#/components/schemas/InventoryLimit"}
        certificates:
          type: array
          items: {$ref: "#/components/schemas/InventoryCertificate"}
        since:
          type: string
          format: date-time
          description: "the latest start of a node; earlier activity may be forgotten"
        unanswered:
          type: array
          items: {type: string}
          description: "the nodes whose activity is missing"
    InventoryToken:
      type: object
      additionalProperties: false
      required: [name, connections]
      properties:
        name:
          type: string
          description: "the new token of a rotation ends in `.new`"
        connections: {type: integer}
        last_seen:
          type: string
          format: date-time
          description: "when a connection last closed"
    InventoryUser:
      type: object
      additionalProperties: false
      required: [name, role]
      properties:
        name: {type: string}
        grant:
          type: string
          description: "for single sign-on, the kind of condition whose value is `name`"
        role: {type: string}
        manages:
          type: array
          items: {type: string}
        expires:
          type: string
          format: date-time
    InventoryReceiver:
      type: object
      additionalProperties: false
      required: [name, format]
      properties:
        name: {type: string}
        format:
          type: string
          description: "empty for the heartbeat"
        namespaces:
          type: array
          items: {type: string}
        to:
          type: array
          items: {type: string}
        from: {type: string}
        last_delivery: {$ref: "#/components/schemas/InventoryDelivery"}
    InventoryDelivery:
      type: object
      additionalProperties: false
      required: [at]
      properties:
        at:
          type: string
          format: date-time
        test:
          type: boolean
          description: the notification was a test
        error: {type: string}
    InventoryNamespace:
      type: object
      additionalProperties: false
      required: [prefix]
      properties:
        prefix: {type: string}
        clients:
          type: array
          items: {type: string}
          description: "absent if all but the observers are allowed"
        observers:
          type: array
          items: {type: string}
        max_locks: {type: integer}
        max_waiters: {type: integer}
    InventoryLimit:
      type: object
      additionalProperties: false
      required: [setting, value]
      properties:
        setting: {type: string}
        value: {type: integer}
    InventoryCertificate:
      type: object
      additionalProperties: false
      required: [use, expires, due]
      properties:
        use: {type: string}
        expires:
          type: string
          format: date-time
        due:
          type: boolean
          description: "it's time to renew it"
    ApplianceState:
      type: object
      description: "the machine of one node; unknown fields are absent"
      additionalProperties: false
      required: [id]
      properties:
        id:
          type: string
          description: "the node's ID; empty without a bundle"
        version: {type: string}
        build: {type: string}
        built:
          type: string
          format: date-time
        free_bytes: {type: integer}
        disk_bytes:
          type: integer
          description: "size of the data partition"
        clock:
          type: string
          enum: [synchronized, unsynchronized]
        update: {$ref: "#/components/schemas/UpdateProgress"}
        restart:
          type: string
          enum: [waiting, failed]
          description: "a requested restart is waiting for its turn, or didn't get one"
        error:
          type: string
          description: "why the node's state is unknown"
    UpdateProgress:
      type: object
      description: "the last update, unless it is running by now"
      additionalProperties: false
      required: [state]
      properties:
        state:
          type: string
          enum: [installing, waiting, failed, fell_back]
        build: {type: string}
        error: {type: string}
    TrialToken:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string}
    Backups:
      type: object
      additionalProperties: false
      required: [backups]
      properties:
        backups:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, saved, bytes]
            properties:
              id:
                type: string
                description: "the weekday"
              saved:
                type: string
                format: date-time
              bytes: {type: integer}
    Peer:
      type: object
      additionalProperties: false
      required: [id, client, admin]
      properties:
        id: {type: string}
        client: {type: string}
        admin: {type: string}
    Problem:
      type: object
      additionalProperties: false
      required: [error]
      properties:
        error: {$ref: "#/components/schemas/ProblemText"}
    ProblemText:
      type: object
      additionalProperties: false
      required: [code, message, hint]
      properties:
        code:
          type: string
          enum:
            - bad_request
            - unauthenticated
            - forbidden
            - not_found
            - stale_token
            - in_progress
            - still_held
            - rejected
            - unavailable
            - no_leader
            - unknown
            - too_large
            - too_many
            - audit_failed
            - sign_in_again
          description: >-
            a machine-readable error code. `unknown` means that the request may or may not have taken effect
        message:
          type: string
          description: "what went wrong"
        hint:
          type: string
          description: "what to do about it"
        effect:
          type: string
          description: "if `hint` begins by saying what was done, if anything, that first sentence"
        remedy:
          type: string
          description: "the rest of `hint`, if `effect` is present"
        unknown_parameter:
          type: string
          description: "with `bad_request`: the query parameter that the server doesn't know"
        unknown_route:
          type: boolean
          description: "true if the code is `not_found` because the server doesn't have this route"
        left_ms:
          type: integer
          description: "with `still_held`: the time until the holder's lease ends"
        undoes:
          type: string
          description: "for an outdated appliance.iso: what the file would undo, with one sentence on each line"
        removed_node:
          type: string
          description: >-
            the responding node, if the code is `unavailable` because that node was removed from the cluster
        leader:
          $ref: "#/components/schemas/Peer"
          description: "with unavailable: the leader, if it is known"
    SignInOutcome:
      type: object
      additionalProperties: false
      required: [outcome]
      properties:
        outcome:
          type: string
          enum: [signed_in, no_grant, needs_user]
          description: "needs_user: a silent sign-in is not possible"
        sent:
          $ref: "#/components/schemas/Claims"
          description: "what the provider sent about the user, if the outcome is `no_grant`"
        fresh:
          type: boolean
          description: "true if the prompt was `login`, and the provider has proved a sign-in from the last five minutes"
        secret:
          type: string
          description: "the value for the header `Ticketing-Session`, if the outcome is `signed_in`"
    Claims:
      type: object
      description: "what the identity provider sent about a user"
      additionalProperties: false
      required: [issuer, subject, name, email, email_verified, domain, groups, more_groups, too_many_groups, incomplete]
      properties:
        issuer: {type: string}
        subject: {type: string}
        name: {type: string}
        email: {type: string}
        email_verified: {type: boolean}
        domain: {type: string}
        groups:
          type: array
          items: {type: string}
        more_groups:
          type: integer
          description: "how many groups are not listed"
        too_many_groups:
          type: boolean
          description: "the provider left the groups out"
        incomplete:
          type: string
          description: "why the user's information could not be read, or empty"
    Session:
      type: object
      additionalProperties: false
      required: [user, role, via, expires_in_ms]
      properties:
        user: {type: string}
        role: {type: string}
        manages:
          type: array
          description: "the prefixes of the namespaces that the user manages"
          items: {type: string}
        identity:
          type: string
          description: "issuer and subject of a provider's user"
        via: {type: string}
        expires_in_ms: {type: integer}
        secret:
          type: string
          description: "the value for the header `Ticketing-Session`; only in the response to a sign-in"
    Node:
      type: object
      additionalProperties: false
      required:
        - id
        - version
        - role
        - serving
        - ready
        - reason
        - draining
        - clustered
        - durable
        - leader
        - term
        - uptime_ms
        - appliance
      properties:
        cluster_name:
          type: string
          description: "the name that traces also have; only in GET /node"
        id: {type: string}
        version: {type: string}
        role:
          type: string
          enum: [single, leader, follower, candidate, nonvoter, removed, waiting, stopped]
        serving: {type: boolean}
        ready: {type: boolean}
        reason:
          type: string
          description: "why the node is not ready"
        outage:
          type: string
          description: "why the node can't show locks; absent if it can"
        draining: {type: boolean}
        clustered: {type: boolean}
        durable:
          type: boolean
          description: "locks survive a restart"
        leader: {$ref: "#/components/schemas/Peer"}
        term: {type: integer}
        uptime_ms: {type: integer}
        appliance:
          type: boolean
          description: "the node accepts updates of the appliance"
    Limit:
      description: >-
        an admission limit. The server rejects new acquires when in_use reaches reject_at, and accepts them again when
        it falls below accept_below
      type: object
      additionalProperties: false
      required: [name, limit, in_use, rejecting, reject_at, accept_below, rejected]
      properties:
        name: {type: string}
        limit: {type: integer}
        in_use: {type: integer}
        rejecting: {type: boolean}
        reject_at: {type: integer}
        accept_below: {type: integer}
        rejected:
          type: integer
          description: "acquires rejected since totals_since"
    Rates:
      description: "operations per second over the last 10 seconds"
      type: object
      additionalProperties: false
      required: [granted, released, renewed, expired, timeout, busy, unknown]
      properties:
        granted: {type: number}
        released: {type: number}
        renewed: {type: number}
        expired: {type: number}
        timeout:
          type: number
          description: "includes failed tries and standbys, unlike `timeouts` in /contention/requests"
        busy: {type: number}
        unknown: {type: number}
    Locks:
      type: object
      additionalProperties: false
      required: [held, waiters, longest_queue, oldest_wait_ms]
      properties:
        job_records: {$ref: "#/components/schemas/InFlight"}
        watched_job_records: {$ref: "#/components/schemas/InFlight"}
        held: {type: integer}
        cooling:
          type: integer
          description: "keys that are cooling down; they are not held"
        waiters: {type: integer}
        longest_queue: {type: integer}
        oldest_wait_ms: {type: integer}
        longest_wait_ms:
          type: integer
          description: "like oldest_wait_ms, but without standbys"
    ConnectionsNow:
      type: object
      additionalProperties: false
      required: [open, limit, pending]
      properties:
        open: {type: integer}
        limit: {type: integer}
        pending: {type: integer}
    Waits:
      description: >-
        upper limits for percentiles of the time until a grant in the last minute, in ms; null without grants.
        They include standbys, unlike the waits in /contention/requests
      type: object
      additionalProperties: false
      required: [p50, p99]
      properties:
        p50:
          type: [number, "null"]
        p99:
          type: [number, "null"]
    Stats:
      type: object
      additionalProperties: false
      required: [node, locks, limits, connections, rates, wait_ms]
      properties:
        node: {$ref: "#/components/schemas/Node"}
        locks: {$ref: "#/components/schemas/Locks"}
        limits:
          type: array
          items: {$ref: "#/components/schemas/Limit"}
        connections: {$ref: "#/components/schemas/ConnectionsNow"}
        rates: {$ref: "#/components/schemas/Rates"}
        wait_ms: {$ref: "#/components/schemas/Waits"}
    Overview:
      type: object
      additionalProperties: false
      description: >-
        A node that is out of service sends only the required fields, team and attention. Otherwise locks, limits,
        rates, wait_ms, contended, longest_waits and longest_held are present too
      required: [node, health, members, connections]
      properties:
        node: {$ref: "#/components/schemas/Node"}
        health: {$ref: "#/components/schemas/Health"}
        namespaces:
          type: array
          description: "the ten that are closest to a quota"
          items: {$ref: "#/components/schemas/Namespace"}
        upgrade: {$ref: "#/components/schemas/Upgrade"}
        jobs: {$ref: "#/components/schemas/JobCounts"}
        team: {$ref: "#/components/schemas/Team"}
        notifies:
          type: string
          description: "a human-readable summary of the notification receivers and the heartbeat"
        has_receivers:
          type: boolean
          description: "false if `notifies` names no receiver"
        backup: {$ref: "#/components/schemas/LastBackup"}
        attention: {$ref: "#/components/schemas/Attention"}
        members:
          type: array
          items: {$ref: "#/components/schemas/Member"}
        locks: {$ref: "#/components/schemas/Locks"}
        limits:
          type: array
          items: {$ref: "#/components/schemas/Limit"}
        connections: {$ref: "#/components/schemas/ConnectionsNow"}
        rates: {$ref: "#/components/schemas/Rates"}
        wait_ms: {$ref: "#/components/schemas/Waits"}
        contended:
          type: array
          items: {$ref: "#/components/schemas/Row"}
        standbys:
          type: array
          description: >-
            up to ten keys whose waiters are all standbys. These keys are left out of `contended` and `longest_waits`
          items: {$ref: "#/components/schemas/Row"}
        totals_since:
          type: string
          format: date-time
          description: "when the totals started counting. They survive a failover, but are reset when all nodes restart"
        longest_waits:
          type: array
          items: {$ref: "#/components/schemas/LongWait"}
        longest_held:
          type: array
          items: {$ref: "#/components/schemas/Row"}
    LastBackup:
      type: object
      description: "missing if the server keeps its locks in memory"
      properties:
        stored_at:
          type: string
          format: date-time
          description: "when the last backup was stored; missing if none is known"
        age_ms: {type: integer}
        records_lost:
          type: boolean
          description: "true if the backup was made after a data loss, and so lacks the earlier records"
        unconfirmed_at:
          type: string
          format: date-time
          description: "the time of the first download since the last backup that wasn't confirmed as stored"
        stopped:
          type: boolean
          description: "true if backups used to be stored daily, but none has been stored for 36 hours"
    Team:
      description: "the jobs and keys in the namespaces that you manage. Present only for users who manage namespaces"
      type: object
      additionalProperties: false
      required: [manages, others]
      properties:
        manages:
          type: array
          description: "the managed namespaces that exist"
          items: {type: string}
        others:
          type: array
          description: "all other namespaces"
          items: {type: string}
        notifies:
          type: string
          description: "a human-readable summary of the notification receivers for the managed namespaces"
        has_receivers:
          type: boolean
          description: "false if `notifies` names no receiver"
        jobs: {$ref: "#/components/schemas/JobCounts"}
        alerts: {$ref: "#/components/schemas/JobAlerts"}
        contended:
          type: array
          items: {$ref: "#/components/schemas/Row"}
        standbys:
          type: array
          items: {$ref: "#/components/schemas/Row"}
        attention: {$ref: "#/components/schemas/Attention"}
    Attention:
      description: "a human-readable list of current problems"
      type: object
      additionalProperties: false
      required: [items]
      properties:
        items:
          description: >-
            one item per cause, the most serious first. The list has up to 100 open incidents, and up to 5 each of deadlocks,
            other job problems, queues and quotas. Beyond such a limit, one item counts the rest
          type: array
          items: {$ref: "#/components/schemas/Concern"}
        all_clear:
          type: string
          description: "present only if the node knows all locks and jobs, and items is empty"
        causes:
          description: >-
            counts of all job problems, including those that don't fit into `items`. Absent if the node has no job data
          type: object
          additionalProperties: false
          required: [incidents, jobs, others]
          properties:
            incidents:
              type: integer
              description: "the number of open incidents. An incident that covers several jobs counts once"
            jobs:
              type: integer
              description: "the jobs in these incidents"
            others:
              type: integer
              description: "jobs with a problem, but without an incident"
    Concern:
      type: object
      additionalProperties: false
      required: [kind, label, lines]
      properties:
        kind:
          type: string
          description: >-
            outage, nodes, problem, limit, deadlock, job, line, machine, machines, queue, quota or warning
        label:
          type: string
          description: "its state in a word or two"
        severe:
          type: boolean
          description: "work is not being done"
        key: {type: string}
        lines:
          type: array
          description: "the cause, and then its effects. A hint can be empty"
          items: {$ref: "#/components/schemas/Notice"}
        links:
          description: "pages of the console, such as job?key=a. The first leads to the cause"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [text, page]
            properties:
              text: {type: string}
              page: {type: string}
        stop:
          description: >-
            the lock holder or watched run that you could stop to resolve the problem. `job` is true if the key belongs to a job
            that isn't paused
          type: object
          additionalProperties: false
          required: [key, token, client]
          properties:
            key: {type: string}
            token: {type: string}
            client: {type: string}
            stoppable: {type: boolean}
            job: {type: boolean}
            watched: {type: boolean}
        sources:
          description: "the files and lines that acquired the locks behind the problem, as far as they are known"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, client, source]
            properties:
              key: {type: string}
              client: {type: string}
              source: {type: string}
        pause:
          description: "the job that an operator may want to pause"
          type: object
          additionalProperties: false
          required: [key]
          properties:
            key: {type: string}
            watched: {type: boolean}
        headline:
          type: string
          description: "the cause in one line. For an incident of several jobs, receivers get the same text"
        commands:
          description: "command lines for jobs, each with the case in which it helps. The first shows the details"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [text, command]
            properties:
              text: {type: string}
              command: {type: string}
        incident:
          description: "present if the item is an open job incident"
          type: object
          additionalProperties: false
          required: [id, since, jobs]
          properties:
            id:
              type: string
              description: "changes when the incident triggers a new alert"
            since:
              type: string
              format: date-time
              description: "when its first job went wrong"
            jobs: {type: integer}
    NamespaceList:
      type: object
      additionalProperties: false
      required: [namespaces]
      properties:
        namespaces:
          type: array
          items: {$ref: "#/components/schemas/Namespace"}
        totals_since:
          type: string
          format: date-time
          description: "when the totals started counting. They survive a failover, but are reset when all nodes restart"
    Namespace:
      type: object
      additionalProperties: false
      required: [prefix, clients, locks, waiters, granted, busy, denied]
      properties:
        prefix: {type: string}
        clients:
          type: [array, "null"]
          items: {type: string}
          description: >-
            the client tokens that may use the namespace. If null, all may use it except those in `observers`
        observers:
          type: array
          items: {type: string}
        locks: {$ref: "#/components/schemas/Quota"}
        waiters: {$ref: "#/components/schemas/Quota"}
        granted: {type: integer}
        busy:
          type: integer
          description: "acquires that the server's limits or state rejected"
        denied: {type: integer}
        wait_ms: {$ref: "#/components/schemas/Times"}
        hold_ms: {$ref: "#/components/schemas/Times"}
        last_denial: {$ref: "#/components/schemas/Denial"}
    Quota:
      type: object
      additionalProperties: false
      required: [in_use, limit, rejected]
      properties:
        in_use: {type: integer}
        limit:
          type: integer
          description: "0 if there is no limit"
        rejected: {type: integer}
    Times:
      type: object
      additionalProperties: false
      required: [mean, max]
      properties:
        mean: {type: number}
        max: {type: number}
    Denial:
      type: object
      additionalProperties: false
      required: [ago_ms, operation, key, token_name, client, address]
      properties:
        ago_ms: {type: integer}
        operation:
          type: string
          description: "acquire, renew, release or observe"
        key: {type: string}
        token_name: {type: string}
        client: {type: string}
        address: {type: string}
    Usage:
      type: object
      additionalProperties: false
      required: [locks, cooling, waiters]
      properties:
        locks: {$ref: "#/components/schemas/UsageSummary"}
        cooling:
          type: integer
          description: "cooling keys among the locks"
        waiters: {$ref: "#/components/schemas/UsageSummary"}
    UsageSummary:
      type: object
      additionalProperties: false
      required: [total, clients, prefixes]
      properties:
        total: {type: integer}
        clients:
          type: array
          items: {$ref: "#/components/schemas/UsagePart"}
        prefixes:
          type: array
          items: {$ref: "#/components/schemas/UsagePart"}
    UsagePart:
      type: object
      additionalProperties: false
      required: [name, count]
      properties:
        name: {type: string}
        count: {type: integer}
    ReleasePreview:
      type: object
      additionalProperties: false
      required: [total, clients, prefixes, cooling, renewed, up_to_token]
      properties:
        total: {type: integer}
        clients:
          type: array
          items: {$ref: "#/components/schemas/UsagePart"}
        prefixes:
          type: array
          items: {$ref: "#/components/schemas/UsagePart"}
        cooling: {type: integer}
        renewed:
          type: integer
          description: "grants whose holders are probably still working"
        reserved:
          type: integer
          description: "reservations, which are released only with `now`"
        up_to_token:
          type: string
          description: "the highest selected fencing token"
        excluded:
          type: integer
          description: "the number of matching locks that are left alone because you don't manage their namespaces"
    ReleasedAll:
      type: object
      additionalProperties: false
      required: [released, remaining]
      properties:
        released: {type: integer}
        remaining:
          type: integer
          description: "the number of locks left when the request ran out of time. If it is above 0, repeat the request"
        left_ms:
          type: integer
          description: "if the release waits for holders, the time until the last of their leases ends"
        reserved:
          type: integer
          description: "the number of matching reservations that are left alone because `now` isn't set"
        by_client_token:
          type: boolean
          description: >-
            true if locks remain, and some were selected by the name of a client token. Only the leader's connections have that
            name, so the next request may miss these locks, for example after a failover. If its `released` and `remaining` add
            up to less than this `remaining`, the missing locks may still be held
        excluded:
          type: integer
          description: "the number of matching locks that are left alone because you don't manage their namespaces"
    Row:
      type: object
      additionalProperties: false
      required:
        - key
        - held
        - token
        - owner
        - client
        - address
        - held_for_ms
        - lease_ms
        - expires_in_ms
        - renewals
        - waiters
        - oldest_wait_ms
        - in_progress
      properties:
        key: {type: string}
        held: {type: boolean}
        cooldown_ms:
          type: integer
          description: "only while the key is cooling down: the time left. It is not held then"
        cooldown_token:
          type: string
          description: "with cooldown_ms: the token of the grant that has ended"
        token: {type: string}
        owner: {type: string}
        client:
          type: string
          description: "the holder's client name, or the name of its client token"
        address: {type: string}
        held_for_ms:
          type: integer
          description: "time since the grant, including renewals"
        lease_ms:
          type: integer
          description: "lease requested by the acquire or the last renewal"
        expires_in_ms:
          type: integer
          description: "time until the lease expires, unless renewed"
        renewals: {type: integer}
        waiters: {type: integer}
        oldest_wait_ms: {type: integer}
        in_progress:
          type: boolean
          description: "a grant is being committed"
        holders:
          type: integer
          description: >-
            only if the key is not held exclusively: its number of grants. The row of a key then describes the grant
            that sets the limit
        slots: {$ref: "#/components/schemas/Slots"}
        note: {type: string}
        source:
          type: string
          description: "the file and line that acquired the lock, such as orders.py:42, once a renewal has told this leader"
        reserved:
          type: boolean
          description: "the lock is a reservation, which needs no renewals, and ends after `expires_in_ms` unless it is extended"
        stoppable:
          type: boolean
          description: "the holder can be asked to stop"
        releasing:
          type: boolean
          description: "only in GET /key: a forced release waits for the holder, whose renewals are refused"
        release_abandoned_ms:
          type: integer
          description: "only in GET /key: the Unix time at which a restart or failover ended the wait of a forced release"
        stop: {$ref: "#/components/schemas/Stop"}
        paused:
          type: boolean
          description: "the job of this key is paused"
    WaitCause:
      description: >-
        the cause that accounts for more than half of an acquire's wait, determined in the same way as in GET
        /contention
      type: object
      additionalProperties: false
      required: [kind, explains_ms, text]
      properties:
        kind:
          type: string
          enum: [holder, queue, cooldown, pause, no_leader, commit, mixed]
          description: >-
            `holder` means a single holder, and `queue` means several holders in turn, including the handovers between
            them. `commit` means that the server was writing to its log.
            `mixed` means that no cause accounts for half of the wait
        explains_ms:
          type: integer
          description: "how much of the wait this cause accounts for; 0 for `mixed`"
        text:
          type: string
          description: "a human-readable clause that can follow the word \"because\""
        client:
          type: string
          description: "the client that held the lock, or that held it last before the cooldown"
        address: {type: string}
        token: {type: string}
        held_ms:
          type: integer
          description: "how long the holder had held the key when the wait ended"
        slots:
          type: integer
          description: "with `queue`: the semaphore's slots, if all were in use"
        writer:
          type: string
          description: "the exclusive waiter that was queued ahead, and kept this one from joining the holders"
    GaveUp:
      type: boolean
      description: "of a release: its library had counted the lock as lost, usually because it couldn't renew it"
    StillRunning:
      type: boolean
      description: >-
        the holder's work may not have ended when the release was sent, either because it had lost the lock (`gave_up`), or
        because it could stop only a command such as ssh
    Loss:
      type: string
      description: >-
        why the holder lost the lock, if its library says so or the server knows it. It reached its `maximum` hold time,
        got `no_answer` to its renewals, its process `stalled`, or the server `refused` its client token. Later versions
        may add reasons
    LossTime:
      type: integer
      description: "with `loss`: how long the lock had been held, the renewals had gone unanswered, or the process stood still"
    Idle:
      type: integer
      description: "of a late release: the holder's work had ended at least this long before the release arrived"
    WaitLimit:
      type: integer
      description: "of a timeout: how long the client had asked to wait"
    Standby:
      type: boolean
      description: "true if the client waits on purpose, to take over if the holder fails"
    Waiter:
      type: object
      additionalProperties: false
      required: [id, position, owner, client, address, waited_ms, remaining_ms, lease_ms, in_progress]
      properties:
        id: {type: string}
        position: {type: integer}
        owner: {type: string}
        client: {type: string}
        address: {type: string}
        waited_ms: {type: integer}
        remaining_ms:
          type: integer
          description: "until its wait times out"
        unlimited:
          type: boolean
          description: "it waits without a limit"
        lease_ms: {type: integer}
        in_progress:
          type: boolean
          description: "its grant is being committed"
        slots: {$ref: "#/components/schemas/Slots"}
        cause: {$ref: "#/components/schemas/WaitCause"}
        standby: {$ref: "#/components/schemas/Standby"}
    LongWait:
      type: object
      additionalProperties: false
      required: [key, id, position, owner, client, address, waited_ms, remaining_ms, lease_ms, in_progress]
      properties:
        key: {type: string}
        id: {type: string}
        position: {type: integer}
        owner: {type: string}
        client: {type: string}
        address: {type: string}
        waited_ms: {type: integer}
        remaining_ms:
          type: integer
          description: "until its wait times out"
        unlimited:
          type: boolean
          description: "it waits without a limit"
        lease_ms: {type: integer}
        in_progress:
          type: boolean
          description: "its grant is being committed"
        slots: {$ref: "#/components/schemas/Slots"}
        cause: {$ref: "#/components/schemas/WaitCause"}
        standby: {$ref: "#/components/schemas/Standby"}
    PileUp:
      description: >-
        the waits for one key that had one cause. The entry's text is a whole sentence, and its waited_ms is the longest
        wait
      type: object
      additionalProperties: false
      required: [waiters, timeouts, longest_wait_ms, listed, from_ms]
      properties:
        waiters: {type: integer}
        timeouts:
          type: integer
          description: "how many of the waiters timed out"
        longest_wait_ms: {type: integer}
        listed:
          type: integer
          description: >-
            how many of the waiters you can list with the query parameter `in`. The others were only counted
        from_ms:
          type: integer
          description: "Unix time at which the first wait began"
    HistoryGap:
      description: >-
        a time for which the history may lack something, for example because a leader failed or the journal was full. A
        hold is recorded when it ends, so a missing one can have begun earlier
      type: object
      additionalProperties: false
      required: [from_ms, to_ms]
      properties:
        from_ms:
          type: integer
          description: "Unix time"
        to_ms: {type: integer}
    Late:
      description: >-
        the first release that arrived after a grant had expired or had been released by force, or without one, the first
        renewal. Its absence doesn't mean that the holder crashed
      type: object
      additionalProperties: false
      required: [request, by_ms, at_ms, text]
      properties:
        request:
          type: string
          enum: [release, renewal]
        by_ms:
          type: integer
          description: "how long after the end of the grant it arrived"
        at_ms:
          type: integer
          description: "the Unix time at which it arrived"
        overlap:
          description: "the first conflicting holder in the meantime, if one is known. Their work may have overlapped"
          type: object
          additionalProperties: false
          required: [client, address, token]
          properties:
            client: {type: string}
            address: {type: string}
            token: {type: string}
        in_time:
          type: boolean
          description: "the holder's work had ended before its lease did, so nothing overlapped"
        running: {$ref: "#/components/schemas/StillRunning"}
        gave_up:
          type: boolean
          description: "the late release said that the holder had counted the lock as lost, so its work may be unfinished"
        loss: {$ref: "#/components/schemas/Loss"}
        loss_ms: {$ref: "#/components/schemas/LossTime"}
        maybe_delayed:
          type: boolean
          description: "there was an outage, so the request may have been sent in time"
        text:
          type: string
          description: "all of this in whole sentences"
    Words:
      description: "an event in words for people, which can change in any version. The texts have no clock times"
      type: object
      additionalProperties: false
      required: [title, text]
      properties:
        title:
          type: string
          description: "a word or two, such as `expired`"
        tone:
          type: string
          enum: [ok, accent, warn, bad]
          description: "absent for an ordinary event"
        text:
          type: string
          description: "one sentence, without its period"
        notes:
          type: array
          items: {type: string}
          description: "what else a reader should know"
        wait:
          type: string
          description: "how long an acquire waited and why, as a phrase that can follow the client's name"
        until_ms:
          type: integer
          description: "the Unix time at which the pause that an action asked for was to end"
    PastEvent:
      description: "an event of the past, with the same kinds as the live events"
      type: object
      additionalProperties: false
      required: [id, ago_ms, at_ms, kind, key, client, address, token, waited_ms, held_for_ms, renewals, holder, text]
      properties:
        words: {$ref: "#/components/schemas/Words"}
        outcome: {$ref: "#/components/schemas/GrantOutcome"}
        exit_code: {type: integer}
        signal: {type: integer}
        released_by: {$ref: "#/components/schemas/Releaser"}
        source:
          type: string
          description: "the file and line that acquired the lock, if its library reported them"
        errored:
          type: boolean
          description: "the holder's block ended with an error. Its absence doesn't mean success"
        gave_up: {$ref: "#/components/schemas/GaveUp"}
        still_running: {$ref: "#/components/schemas/StillRunning"}
        loss: {$ref: "#/components/schemas/Loss"}
        loss_ms: {$ref: "#/components/schemas/LossTime"}
        idle_ms: {$ref: "#/components/schemas/Idle"}
        wait_limit_ms: {$ref: "#/components/schemas/WaitLimit"}
        slots: {$ref: "#/components/schemas/Slots"}
        note: {type: string}
        trace_id:
          type: string
          description: "present for an unusual event whose trace was recorded"
        outage:
          $ref: "#/components/schemas/Outage"
          description: >-
            for the kind `outage`, the outage's details. For `expired` and `released`, the outage that may have kept the
            holder from renewing
        operator:
          description: >-
            who performed an action, and what it targeted apart from the key. Present only in /timeline, and only for the operator
            role or higher
          type: object
          additionalProperties: false
          required: [user]
          properties:
            user: {type: string}
            target: {type: string}
            action: {type: string}
            outcome:
              type: string
              enum: [done, pending, rejected, unknown]
            reason:
              type: string
              description: "empty for a viewer, except after `stop` and `pause-job`. The event's `text` then lacks it too"
            pause_ms:
              type: integer
              description: "the length of the pause that it asked for"
            token:
              type: string
              description: "with pause_ms: the fencing token of the grant that it stopped"
        id:
          type: string
          description: "unique and the same on all nodes; see the parameter id"
        at_ms:
          type: integer
          description: "Unix time; for a wait or a pile-up, its end"
        cause:
          $ref: "#/components/schemas/WaitCause"
          description: >-
            the cause of a wait or a pile-up. Absent if the cause is unknown
        standby: {$ref: "#/components/schemas/Standby"}
        late: {$ref: "#/components/schemas/Late"}
        tries:
          description: >-
            for the kind `failed_tries`: how often the client found the key taken in one minute, when it didn't want to wait.
            For a rejection in /activity with group=1: how many equal ones it stands for
          type: object
          additionalProperties: false
          required: [count, from_ms]
          properties:
            count: {type: integer}
            partial:
              type: boolean
              description: "some rejections were only counted, so the series may have been larger and longer"
            from_ms:
              type: integer
              description: "Unix time of the first try; at_ms is that of the last"
        pile_up: {$ref: "#/components/schemas/PileUp"}
        pile_up_id:
          type: string
          description: >-
            the ID of the pile-up that this wait belongs to. With group=1, the event that ends the resulting grant also
            has this ID
        silence_ms:
          type: integer
          description: "of an expiry: the time since its holder's last renewal, or else since the grant"
        why_lost:
          type: string
          description: "`loss` as a sentence. An expiry has it too, if a late release gave the reason"
        last_heard:
          type: string
          description: "`silence_ms` as a whole sentence"
        pile_up_wait_ms:
          type: integer
          description: "with `pile_up_id` on the end of a grant: how long its client had waited"
        lease_ms:
          type: integer
          description: "with `expired`: the length of the lease, if it is still known"
        ongoing:
          type: boolean
          description: "an outage, a deadlock or a node's absence has not ended"
        ago_ms: {type: integer}
        kind:
          type: string
          description: >-
            granted, released, expired, forced, timeout, busy, skipped, paused, rejected, cancelled, disconnected,
            waiter_dropped, unknown, not_current, cooldown_ended, limit, leader, action, started, node_down, node_up, node_removed,
            deadlock, deadlock_ended, outage, pile_up, failed_tries or watched. That is the end of a watched run, at its true time:
            token is its number, and held_for_ms its duration
        key: {type: string}
        client:
          type: string
          description: "who acquired, waited or held"
        address: {type: string}
        token:
          type: string
          description: "fencing token of the grant; a grant and its end have the same"
        waited_ms:
          type: integer
          description: "how long the acquire waited; 0 if it was granted in less than 100 ms"
        held_for_ms:
          type: integer
          description: >-
            at the end of a grant: how long it was held. With outage, node_up and deadlock_ended: how long that state
            lasted
        renewals: {type: integer}
        holder: {$ref: "#/components/schemas/Blocker"}
        cooldown_after:
          $ref: "#/components/schemas/Blocker"
          description: "replaces holder if most of the wait was for the cooldown after this grant"
        cooldown_ms:
          type: integer
          description: "at the end of a grant: how long the key was to cool down"
        text:
          type: string
          description: "further details, such as the reason for a rejection"
    GrantOutcome:
      description: >-
        how a grant or a watched run ended, as reported by its client. `lost` means that the lease expired. `cut_short` means that
        the work succeeded, but its child processes had to be stopped. `finished` means that a watched run stopped reporting
        during an outage
      type: string
      enum: [succeeded, failed, signalled, timed_out, cut_short, interrupted, lost, finished]
    Slots:
      description: "how many holders the acquire allows: 4294967295 for a shared lock, and missing for an exclusive one"
      type: integer
    Releaser:
      description: "the client that released a lock, if it was not the holder"
      type: object
      additionalProperties: false
      required: [client, address]
      properties:
        client: {type: string}
        address: {type: string}
    FoundTrace:
      type: object
      additionalProperties: false
      required: [id, key, run, in_memory]
      properties:
        id: {type: string}
        key: {type: string}
        token: {type: string}
        run:
          type: boolean
          description: "GET /run knows the token"
        in_memory:
          type: boolean
          description: "GET /traces/{id} has the spans"
    SearchResult:
      type: object
      additionalProperties: false
      required: [kind, name]
      properties:
        kind:
          type: string
          enum: [trace, job, pattern, program, key, client]
        name: {type: string}
        live:
          type: boolean
          description: "the key is held or awaited, or the client is connected or uses a lock"
        at_ms:
          type: integer
          description: "the Unix time of its last known use, which can be up to an hour early"
        label:
          type: string
          description: "of a job"
        trace: {$ref: "#/components/schemas/FoundTrace"}
    Search:
      type: object
      additionalProperties: false
      required: [keys, matched, programs]
      properties:
        keys:
          description: >-
            the exact match comes first, then jobs, then other keys. Within each group, the most recently used key comes
            first
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, ago_ms, job]
            properties:
              key: {type: string}
              ago_ms:
                type: integer
                description: "since its last use"
              job: {type: boolean}
              label:
                type: string
                description: "of its job"
              last: {$ref: "#/components/schemas/Past"}
        matched:
          type: integer
          description: "the number of matching keys, which includes at most 2,000 from the journal of holds"
        traces:
          description: "if q is a trace ID or a traceparent header: the runs and unusual events in that trace"
          type: array
          items: {$ref: "#/components/schemas/FoundTrace"}
        results:
          description: >-
            everything that q finds, the best first. A text with * must match a whole name, and any other text a part of
            it. Absent with `match`, or without q
          type: array
          items: {$ref: "#/components/schemas/SearchResult"}
        programs:
          description: "client names without process IDs, and how many of their grants the history has"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name, grants]
            properties:
              name: {type: string}
              grants: {type: integer}
    Blocker:
      description: >-
        the holder that caused the wait, or null if none is known. If a wait was stored without a cause,
        this is just a client that held the lock at the time
      type: [object, "null"]
      additionalProperties: false
      required: [client, address, token]
      properties:
        client: {type: string}
        address: {type: string}
        token: {type: string}
    Minute:
      description: "counts of one minute"
      type: object
      additionalProperties: false
      required: [ago_ms, granted, released, expired, timeout, busy, max_wait_ms]
      properties:
        ago_ms:
          type: integer
          description: "since the minute began"
        granted:
          type: integer
          description: "grants of this minute that have ended"
        released:
          type: integer
          description: "including forced releases"
        expired: {type: integer}
        timeout: {type: integer}
        busy: {type: integer}
        max_wait_ms:
          type: integer
          maximum: 4294967295
          description: "longest wait that ended in this minute; 0 if it was less than 100 ms"
        rejected:
          type: integer
          description: "by a rule; busy counts rejections for load"
        succeeded:
          type: integer
          description: "releases that reported a success"
        failed:
          type: integer
          description: "releases that reported another outcome"
        watched_succeeded:
          type: integer
          description: "watched runs that ended in this minute with a success"
        watched_failed:
          type: integer
          description: "those with another result; a lost run has none"
        failed_tries:
          type: integer
          description: "acquires that found the key taken and didn't want to wait"
    RunDetails:
      description: "one run of a job, with what the server remembers beside the job's record"
      type: object
      additionalProperties: false
      required: [key, run, job, has_output]
      properties:
        key: {type: string}
        run: {$ref: "#/components/schemas/JobRun"}
        job:
          type: boolean
          description: "the key has a job record"
        address:
          type: string
          description: "the holder's address"
        waited_ms:
          type: integer
          description: "how long it waited for the lock; missing if that is not known"
        trace_id:
          type: string
          description: "missing if no trace was recorded"
        log_url:
          type: string
          description: "from admin.log_url; always http or https"
        has_output:
          type: boolean
          description: "GET /run/output has its output"
        outage:
          $ref: "#/components/schemas/Outage"
          description: "the details of the outage named in the run's `lost_in` field"
        other_starts:
          type: object
          description: "only on request, for a run that held the lock and has ended"
          additionalProperties: false
          required: [text, final]
          properties:
            text:
              type: string
              description: "why the job's other starts didn't take over from this run; empty if none is recorded"
            final:
              type: boolean
              description: "later starts won't change the text"
    RunOutput:
      type: object
      additionalProperties: false
      required: [output, bytes]
      properties:
        output:
          type: string
          description: >-
            the end of what the run printed, or its error. Invalid UTF-8 is replaced by U+FFFD. It can contain control
            characters
        bytes:
          type: integer
          description: "the output's length as the client sent it. If it is 4096, the beginning was probably cut off"
    Holds:
      description: "a summary of the newest 250,000 matching holds. Its times are Unix milliseconds"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms, rows]
      properties:
        from_ms:
          type: integer
          description: "the start of the range, or of the records if that is later"
        to_ms:
          type: integer
          description: "the end of the range, or now if that is earlier"
        now_ms:
          type: integer
          description: "when the current holds count as ended. Missing if they are left out: with local, or above 10,000 locks"
        rows:
          type: array
          items: {$ref: "#/components/schemas/HoldRow"}
          description: "those with the most holds first"
        gaps:
          type: array
          items: {$ref: "#/components/schemas/HistoryGap"}
          description: "the times in which holds may be missing"
    HoldRow:
      description: "how one program used the keys of one pattern. After 100 rows, the rest share one with empty names"
      type: object
      additionalProperties: false
      required: [program, pattern, holds, errors, settings, longest_break, second_break_ms, held_ms, longest, by_client,
        longest_wait, by_key, keys, bursts, largest_burst, sole_key]
      properties:
        program:
          type: string
        pattern:
          type: string
        holds:
          $ref: "#/components/schemas/HoldTally"
        errors:
          $ref: "#/components/schemas/HoldTally"
          description: "the holds whose work ended with an error, without the runs of jobs"
        settings:
          type: array
          items: {$ref: "#/components/schemas/HoldSetting"}
          description: "up to six values of each setting"
        longest_break:
          $ref: "#/components/schemas/HistoryGap"
          description: "the longest time between two holds"
        second_break_ms:
          type: integer
          description: "the length of the second longest"
        held_ms:
          type: integer
          description: "the length of all holds together"
        longest:
          type: array
          items: {$ref: "#/components/schemas/RankedHold"}
          description: "the ten longest holds, the longest first"
        by_client:
          type: array
          items: {$ref: "#/components/schemas/HoldClient"}
          description: "the 32 clients with the newest holds"
        longest_wait:
          $ref: "#/components/schemas/HoldWait"
        by_key:
          type: array
          items: {$ref: "#/components/schemas/HoldKey"}
          description: "the 32 keys that were held longest in total"
        keys:
          type: integer
          description: "the number of keys"
        more_keys:
          type: boolean
          description: "keys, by_key and bursts are incomplete, because a summary follows only the 5,000 keys with the newest holds"
        bursts:
          $ref: "#/components/schemas/HoldTally"
          description: "the times when one client acquired one key at least ten times in a row, with pauses of up to a second"
        largest_burst:
          $ref: "#/components/schemas/HoldSeries"
        sole_key:
          $ref: "#/components/schemas/HoldSeries"
          description: "the most holds of one key that ended while none of the row's other keys was held"
    HoldSeries:
      description: "consecutive holds of one key"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms, key, count, client]
      properties:
        from_ms:
          type: integer
        to_ms:
          type: integer
        key:
          type: string
        count:
          type: integer
        client:
          type: string
          description: "who had the last of them"
    HoldWait:
      description: "the wait before a hold. Waits under 100 ms count as 0"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms]
      properties:
        from_ms:
          type: integer
        to_ms:
          type: integer
        standby:
          type: boolean
    HoldKey:
      description: "one key's part of a HoldRow"
      type: object
      additionalProperties: false
      required: [holds, longest_break, second_break_ms, held_ms, longest_wait]
      properties:
        holds:
          $ref: "#/components/schemas/HoldTally"
        longest_break:
          $ref: "#/components/schemas/HistoryGap"
          description: "the longest time between two holds"
        second_break_ms:
          type: integer
          description: "the length of the second longest"
        held_ms:
          type: integer
          description: "the length of all holds together"
        longest_wait:
          $ref: "#/components/schemas/HoldWait"
        most_in_a_row:
          type: integer
          description: "the number of holds in its largest burst"
    RankedHold:
      description: "one of the longest holds"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms, key, client]
      properties:
        from_ms:
          type: integer
        to_ms:
          type: integer
        key:
          type: string
        client:
          type: string
        source:
          type: string
          description: "the file and line that acquired it, if it was renewed"
    HoldClient:
      description: "one client's part of a HoldRow"
      type: object
      additionalProperties: false
      required: [holds, longest_break, second_break_ms, held_ms, longest_wait, most_at_once, peak]
      properties:
        holds:
          $ref: "#/components/schemas/HoldTally"
        longest_break:
          $ref: "#/components/schemas/HistoryGap"
          description: "the longest time between two holds"
        second_break_ms:
          type: integer
          description: "the length of the second longest"
        held_ms:
          type: integer
          description: "the length of all holds together"
        longest_wait:
          $ref: "#/components/schemas/HoldWait"
        most_in_a_row:
          type: integer
          description: "the number of holds in its largest burst"
        most_at_once:
          type: integer
          description: "the most holds that it had at the same time, up to 2,000"
        peak:
          $ref: "#/components/schemas/HistoryGap"
          description: "the longest time in which it had that many"
    HoldSetting:
      description: "one value of a setting"
      type: object
      additionalProperties: false
      required: [name, value, seen]
      properties:
        name:
          type: string
          enum: [slots, lease, wait, cooldown]
          description: "slots and cooldowns are known for all holds, the lease for a sample, and the wait if it failed"
        value:
          type: integer
          description: "milliseconds, or the number of slots, which is 0 for an exclusive lock"
        seen:
          $ref: "#/components/schemas/HoldTally"
    HoldTally:
      description: "when some holds or requests happened, and whose they were"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms, count, chart, clients, client, key, key_count]
      properties:
        from_ms:
          type: integer
          description: "when the first began"
        to_ms:
          type: integer
          description: "when the last ended"
        count:
          type: integer
        chart:
          type: array
          items: {type: integer}
          description: "how many reach into each sixtieth of the range"
        clients:
          type: integer
          description: "counted up to 2,000"
        client:
          type: string
          description: "the one that had the most"
        key:
          type: string
          description: "the key that has the majority, or else any of the keys"
        key_count:
          type: integer
          description: "a lower bound for the count of that key"
    Totals:
      description: >-
        counts of a key, a client or the server. They cover the time from since_ms on, which can be shorter than the
        requested range
      type: object
      additionalProperties: false
      required: [since_ms, whole_range, grants, succeeded, failed, expired, timeout, rejected, max_wait_ms]
      properties:
        since_ms:
          type: integer
          description: "in ms before now"
        whole_range:
          type: boolean
          description: "false if the counts begin later than the range"
        program:
          type: string
          description: "present if one process was requested: the counts are those of all processes of this program"
        grants:
          type: integer
          description: "grants that have ended"
        succeeded:
          type: integer
          description: "grants whose holders reported a success"
        failed:
          type: integer
          description: "grants whose holders reported a failure, a signal, a time limit or an interruption"
        watched_succeeded:
          type: integer
          description: "watched runs that reported a success. They aren't counted in `grants`"
        watched_failed:
          type: integer
          description: "watched runs that reported another result; a lost run has none"
        failed_tries:
          type: integer
          description: "acquires that didn't want to wait. They aren't counted in `timeout`"
        expired: {type: integer}
        timeout: {type: integer}
        rejected:
          type: integer
          description: "for load or by a rule"
        max_wait_ms:
          type: integer
          description: "0 if it was less than 100 ms"
    Contention:
      description: >-
        the time that clients spent waiting for locks within a time range. `from`, `to`, `known_since` and `keys_from` are in Unix
        milliseconds
      type: object
      additionalProperties: false
      required: [from, to, known_since, waiting, standbys, rows, step_ms, series_ms, keys_from, keys]
      properties:
        from:
          type: integer
          description: "the range is widened to whole minutes, or to whole hours if it starts more than a day ago"
        to: {type: integer}
        known_since:
          type: integer
          description: "nothing is known about earlier times"
        waiting: {$ref: "#/components/schemas/Waiting"}
        standbys: {$ref: "#/components/schemas/Waiting"}
        top: {$ref: "#/components/schemas/TopCause"}
        causes:
          type: array
          items: {$ref: "#/components/schemas/ProgramCause"}
          description: "the largest first, without standbys"
        programs:
          type: array
          items: {$ref: "#/components/schemas/ProgramCause"}
          description: >-
            like `causes`, but summed over all patterns, so `pattern` is what those have in common. A client has its own entry only if it
            caused most of all waiting
        wider:
          type: array
          items: {type: string}
          description: "up to 8 patterns that may have further matching keys, which aren't included. An empty one means the other keys"
        rows:
          type: array
          items: {$ref: "#/components/schemas/ContentionRow"}
          description: "at most 1,500. They add up to waiting and standbys"
        step_ms: {type: integer}
        series_ms:
          type: array
          items: {type: number}
          description: "the waiting in each step from the start of the range, without those known as standbys at that time"
        keys_from:
          type: integer
          description: "the figures in `keys` cover only the part of the range after this time"
        keys:
          type: array
          items: {$ref: "#/components/schemas/KeyUse"}
          description: "the 50 measured keys with the most waiting, including that of standbys"
    Waiting:
      description: "a sum of waits"
      type: object
      additionalProperties: false
      required: [wait_ms, waits, timeouts]
      properties:
        wait_ms:
          type: number
          description: "the total wait time of all waiters"
        waits:
          type: integer
          description: "waits that ended"
        timeouts:
          type: integer
          description: "waits that ended in a timeout"
    ContentionRow:
      description: >-
        the time that one program spent waiting for one cause. A wait's time is divided among its causes, but it counts
        in `waits` and `timeouts` only for the last one, so add those up by pattern
      type: object
      additionalProperties: false
      required: [namespace, pattern, cause, holder, waiter, standby, wait_ms, waits, timeouts, hold_ms, holds]
      properties:
        namespace:
          type: string
          description: "the namespace's prefix, or empty if the keys aren't in a namespace"
        pattern:
          type: string
          description: "the key, with numbers and IDs replaced by *. Empty if this item sums up the remaining keys"
        cause:
          type: string
          enum: [holder, cooldown, pause, election, handover]
        holder:
          type: string
          description: >-
            the holder's program. Empty if this item sums up the remaining holders, or if the cause isn't a holder
        waiter:
          type: string
          description: "the waiting program. Empty if this row sums up the remaining waiters"
        standby:
          type: boolean
          description: "it is the standby of an election or a job"
        wait_ms:
          type: number
          description: "the total wait time of all waiters"
        waits:
          type: integer
          description: "waits that ended"
        timeouts:
          type: integer
          description: "waits that ended in a timeout"
        hold_ms:
          type: number
          description: >-
            the total hold time of the ended grants that had waiters. Set only in the row whose `waiter` is empty
        holds:
          type: integer
          description: "the number of these grants"
    TopCause:
      description: "the cause of the most waiting on one pattern, without standbys; absent if nobody waited"
      type: object
      additionalProperties: false
      required: [namespace, pattern, cause, holder, share]
      properties:
        namespace:
          type: string
          description: "the namespace's prefix, or empty if the keys aren't in a namespace"
        pattern:
          type: string
          description: "the key, with numbers and IDs replaced by *. Empty if this item sums up the remaining keys"
        cause:
          type: string
          enum: [holder, cooldown, pause, election, handover]
        holder:
          type: string
          description: >-
            the holder's program. Empty if this item sums up the remaining holders, or if the cause isn't a holder
        share:
          type: number
          description: "this cause's share of the total wait time, from 0 to 1"
        mean_hold_ms:
          type: number
          description: >-
            the mean duration of the holder's ended grants. Absent if they are too short to explain the waiting
    ProgramCause:
      description: "like TopCause, but the copies of a program are added up, unless one of them stands out"
      type: object
      additionalProperties: false
      required: [namespace, pattern, cause, holder, clients, share, wait_ms, waiters]
      properties:
        namespace: {type: string}
        pattern: {type: string}
        cause:
          type: string
          enum: [holder, cooldown, pause, election, handover]
        holder:
          type: string
          description: "a program if `clients` is more than 1, and otherwise a client"
        clients: {type: integer}
        share: {type: number}
        wait_ms: {type: number}
        mean_hold_ms: {type: number}
        waiters:
          type: array
          items: {type: string}
          description: "the programs that waited"
        wait_by_waiter_ms:
          type: object
          additionalProperties: {type: number}
          description: "each program's known part of `wait_ms`"
    Requests:
      description: "the calls and holds that ended in a range, which is widened to 10 seconds, minutes or hours"
      type: object
      additionalProperties: false
      required:
        [from, to, counted_ms, gaps, known_since, merged, previous, total, rows, programs, changes, step_ms, series,
         clients, keys, blockers]
      properties:
        from: {type: integer}
        to: {type: integer}
        counted_ms:
          type: integer
          description: "the length of the range without its gaps"
        gaps:
          type: array
          items: {$ref: "#/components/schemas/RequestSpan"}
          description: "the times whose requests are unknown: no leader counted them, or its counts were lost"
        known_since:
          type: integer
          description: "nothing is known about earlier times"
        merged:
          type: array
          items: {$ref: "#/components/schemas/RequestSpan"}
          description: "the times in both periods in which small rows were merged, so that the rows of patterns and clients are lower bounds"
        previous: {$ref: "#/components/schemas/RequestPeriod"}
        total: {$ref: "#/components/schemas/RequestFigures"}
        programs:
          type: array
          items: {$ref: "#/components/schemas/RequestProgram"}
          description: "the selected requests by program, the busiest first. The totals of up to 64 programs are exact"
        wider:
          type: array
          items: {type: string}
          description: "up to 8 patterns that may have further matching keys, which aren't included. An empty one means the other keys"
        rows:
          type: array
          items: {$ref: "#/components/schemas/RequestRow"}
          description: "by pattern and program"
        changes:
          type: array
          items: {$ref: "#/components/schemas/RequestChange"}
          description: "at most 60, the newest first"
        rollouts:
          type: array
          items: {$ref: "#/components/schemas/Rollout"}
          description: "of the selected programs, the oldest first"
        step_ms: {type: integer}
        series:
          type: array
          items: {$ref: "#/components/schemas/RequestPoint"}
        pattern:
          type: string
          description: "the selected pattern. If you asked for a key, this is the pattern that includes it"
        clients:
          type: array
          items: {$ref: "#/components/schemas/RequestRow"}
          description: "the selected requests by client"
        keys:
          type: array
          items: {$ref: "#/components/schemas/RequestKey"}
          description: "the selected pattern's busiest keys"
        blockers:
          type: array
          items: {$ref: "#/components/schemas/RequestBlocker"}
    RequestSpan:
      description: "a time range in Unix milliseconds"
      type: object
      additionalProperties: false
      required: [from, to]
      properties:
        from: {type: integer}
        to: {type: integer}
    RequestPeriod:
      description: "the period before the requested range"
      type: object
      additionalProperties: false
      required: [from, to, counted_ms, gaps]
      properties:
        from: {type: integer}
        to: {type: integer}
        counted_ms:
          type: integer
          description: "the length of the range without its gaps"
        gaps:
          type: array
          items: {$ref: "#/components/schemas/RequestSpan"}
          description: "the times whose requests are unknown: no leader counted them, or its counts were lost"
    RequestRow:
      description: "the requests of a program or client for a pattern. An empty pattern or program sums up the rest"
      type: object
      additionalProperties: false
      required: [namespace, pattern, program, clients, current, previous]
      properties:
        selected:
          type: boolean
          description: "whether the parameters `pattern` and `program` select it"
        namespace: {type: string}
        pattern:
          type: string
          description: "the key, with numbers, IDs and frequently changing names replaced by *"
        program:
          type: string
          description: "the client's name, with what differs between its copies replaced by *"
        client:
          type: string
          description: "set if the row has only one"
        clients: {type: integer}
        current: {$ref: "#/components/schemas/RequestFigures"}
        previous: {$ref: "#/components/schemas/RequestFigures"}
    RequestProgram:
      description: "the requests of a program. An empty name sums up the rest"
      type: object
      additionalProperties: false
      required: [program, clients, patterns, current, previous]
      properties:
        program: {type: string}
        client:
          type: string
          description: "set if there is only one"
        clients:
          type: integer
          description: "a lower bound if rows were merged"
        patterns:
          type: array
          items:
            type: object
            required: [pattern]
            properties:
              pattern: {type: string}
          description: "the busiest first"
        jobs:
          type: array
          items:
            type: object
            required: [pattern]
            properties:
              pattern: {type: string}
          description: "the patterns that are job keys"
        current: {$ref: "#/components/schemas/RequestFigures"}
        previous: {$ref: "#/components/schemas/RequestFigures"}
    RequestFigures:
      description: >-
        a call counts once, even if its library has retried it after a rejection.
        `commit` is the server's time for a grant, which `wait` and `hold` leave out
      type: object
      additionalProperties: false
      required: [requests, granted, failed_tries, timeouts, rejected, cancelled, skipped, expired, wait, hold, commit]
      properties:
        requests: {type: integer}
        granted: {type: integer}
        failed_tries:
          type: integer
          description: "calls that found the lock taken and didn't want to wait"
        timeouts: {type: integer}
        rejected: {type: integer}
        cancelled:
          type: integer
          description: "calls whose client gave up or disconnected"
        skipped:
          type: integer
          description: "standbys and jobs that didn't get the lock, as intended"
        expired:
          type: integer
          description: "locks that expired before they were released"
        wait: {$ref: "#/components/schemas/RequestTimes"}
        hold: {$ref: "#/components/schemas/RequestTimes"}
        commit: {$ref: "#/components/schemas/RequestTimes"}
    RequestTimes:
      description: "durations. The percentiles are accurate to 12.5 %, unless the totals of dozens of programs needed the room"
      type: object
      additionalProperties: false
      required: [count, p50_ms, p99_ms, max_ms]
      properties:
        count: {type: integer}
        p50_ms: {type: number}
        p99_ms: {type: number}
        max_ms: {type: number}
        key:
          type: string
          description: "the key with the longest duration"
    RequestPoint:
      description: "one step, counted from the start of the range. Its durations are means, except for wait_p99_ms"
      type: object
      additionalProperties: false
      required: [counted_ms, requests, failed, failed_tries, timeouts, expired, wait_ms, wait_p99_ms, hold_ms, commit_ms]
      properties:
        counted_ms:
          type: integer
          description: "0 if the step is unknown"
        requests: {type: integer}
        failed:
          type: integer
          description: "failed tries, timeouts and rejections"
        failed_tries: {type: integer}
        timeouts: {type: integer}
        expired: {type: integer}
        wait_ms: {type: number}
        wait_p99_ms: {type: number}
        hold_ms: {type: number}
        commit_ms: {type: number}
    RequestKey:
      description: "lower bounds for the requests of all programs for one key"
      type: object
      additionalProperties: false
      required: [key, requests, failed, failed_tries, expired, wait_ms]
      properties:
        key: {type: string}
        requests: {type: integer}
        failed: {type: integer}
        failed_tries:
          type: integer
          description: "a part of failed"
        expired: {type: integer}
        wait_ms: {type: number}
    RequestBlocker:
      description: "what made the selected requests fail"
      type: object
      additionalProperties: false
      required: [cause, holder, failed_tries, timeouts]
      properties:
        cause:
          type: string
          enum: [holder, cooldown, no_leader, commit]
        holder:
          type: string
          description: "empty for the remaining or unknown holders. Of several holders, one is named"
        key:
          type: string
          description: "set if it had more than half of these failures"
        failed_tries: {type: integer}
        timeouts: {type: integer}
    Rollout:
      description: "the moment at which new hosts began to replace those of a long-running program"
      type: object
      additionalProperties: false
      required: [at, program, client]
      properties:
        at: {type: integer}
        program: {type: string}
        client:
          type: string
          description: "the first new client"
    RequestChange:
      description: "a problem or a harmless change, as far as the request counts show it. `commit` has no pattern or program"
      type: object
      additionalProperties: false
      required: [from, to, ongoing, kind, namespace, pattern, program, text, count]
      properties:
        selected:
          type: boolean
          description: "whether it may concern the requests that `pattern` and `program` select"
        from: {type: integer}
        to: {type: integer}
        ongoing: {type: boolean}
        kind:
          type: string
          enum: [expired, failed, cancelled, commit, hold, wait, rate]
        namespace: {type: string}
        pattern: {type: string}
        program: {type: string}
        text: {type: string}
        count:
          type: integer
          description: "how many locks or requests it is about"
        harmful:
          type: boolean
          description: "requests failed, locks expired or were released at once, or requests waited long"
        fell: {type: boolean}
        sustained:
          type: boolean
          description: "timeouts after waits of a second or more kept occurring, whatever was usual before"
        rollout:
          type: integer
          description: "the time of the program's rollout with which the change began"
        key:
          type: string
          description: "set if it explains most of the change"
        client:
          type: string
          description: "set if it explains most of the change"
        holder:
          type: string
          description: "set if it explains most of the change"
    KeyUse:
      description: "the use of a key while the server measured it"
      type: object
      additionalProperties: false
      required:
        - key
        - namespace
        - pattern
        - measured_ms
        - utilization
        - mean_holders
        - wait_ms
        - grants
        - timeouts
        - waits
        - holds
      properties:
        key: {type: string}
        namespace: {type: string}
        pattern: {type: string}
        measured_ms:
          type: number
          description: "the time that the other figures cover"
        utilization:
          type: number
          description: "the fraction of `measured_ms` in which the key was held, from 0 to 1"
        mean_holders: {type: number}
        wait_ms:
          type: number
          description: "the total wait time of all waiters"
        grants: {type: integer}
        timeouts: {type: integer}
        waits: {$ref: "#/components/schemas/Percentiles"}
        holds: {$ref: "#/components/schemas/Percentiles"}
    Percentiles:
      description: "the durations of ended waits or grants. A percentile is an estimate within 12.5 %"
      type: object
      additionalProperties: false
      required: [count, p50_ms, p90_ms, p99_ms, max_ms]
      properties:
        count: {type: integer}
        p50_ms: {type: number}
        p90_ms: {type: number}
        p99_ms: {type: number}
        max_ms: {type: number}
    Timeline:
      type: object
      additionalProperties: false
      required: [now_ms, from_ms, complete_since_ms, failures_complete_since_ms, omitted, events, minutes, next]
      properties:
        runs:
          type: array
          items: {$ref: "#/components/schemas/JobRun"}
          description: "with runs=1: the job's runs and skipped starts, oldest first"
        sampled:
          type: boolean
          description: "sample=1 has left events out"
        now_ms:
          type: integer
          description: "the Unix time that the other times count back from"
        from_ms:
          type: integer
          description: "start of the time range, in ms before now"
        to_ms:
          type: integer
          description: "end of the time range, in ms before now; missing if it ends now"
        failures_complete_since_ms:
          type: integer
          description: >-
            like `complete_since_ms`, but only for failures, meaning all topics except `wait`, `rejection` and `other`.
            Events with those three topics never evict failures from the history
        omitted:
          type: integer
          description: >-
            the number of unusual events in the range's minutes that were counted but not stored. It covers the
            requested key, or else the requested client's program, or else the whole server. With group=1, it excludes
            events that a pile-up counts
        omitted_failures:
          type: integer
          description: "how many of the events in `omitted` have a topic other than `wait`, `rejection` and `other`"
        complete_since_ms:
          type: integer
          description: "the record of unusual events is complete from this time on, in milliseconds before now"
        nothing_lost:
          type: boolean
          description: "complete_since_ms is when recording began, and the range has no gaps or missing tries"
        journal:
          type: boolean
          description: "always true"
        gaps:
          type: array
          description: "the gaps that reach into the range, the oldest first"
          items: {$ref: "#/components/schemas/HistoryGap"}
        tries_missing_until_ms:
          type: integer
          description: "failed tries before this Unix time may be missing, also outside `gaps`"
        events:
          type: array
          items: {$ref: "#/components/schemas/PastEvent"}
        minutes:
          type: array
          description: >-
            per-minute counts, newest first. Present only on the first page, and absent if you filter by both key and
            client. For a client, the counts cover all processes of its program. A missing minute is unknown, not zero
          items: {$ref: "#/components/schemas/Minute"}
        next:
          type: string
          description: "cursor of the next page; empty on the last one"
        totals:
          $ref: "#/components/schemas/Totals"
          description: "present whenever `minutes` is present"
        outages:
          type: array
          description: "only on the first page, the oldest first"
          items: {$ref: "#/components/schemas/Outage"}
    Outage:
      description: "a time of a second or more in which no node served"
      type: object
      additionalProperties: false
      required: [from_ms, to_ms, ongoing, text]
      properties:
        from_ms:
          type: integer
          description: "Unix time"
        to_ms:
          type: integer
          description: "Unix time; now if it is ongoing"
        ongoing:
          type: boolean
          description: "as far as the node that answers knows"
        text:
          type: string
          description: "how it began and ended, for people"
        id:
          type: string
          description: "the ID of the outage's entry in GET /activity"
        victims:
          description: >-
            the first 100 grants that the outage ended and watched runs whose results it lost. Present only in the outage's own
            entry. The list can still grow for up to one lease after the outage
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, token, client]
            properties:
              key: {type: string}
              token: {type: string}
              client: {type: string}
              run:
                type: boolean
                description: "true if you can look up this key and token with GET /run"
        victim_count:
          type: integer
          description: "the total number of affected grants and runs, if `victims` is present"
    Topic:
      type: string
      enum: [outage, node, leader, deadlock, failure, lost, wait, rejection, action, other]
      description: "a group of kinds of events"
    Activity:
      type: object
      additionalProperties: false
      required:
        - from_ms
        - to_ms
        - complete_since_ms
        - failures_complete_since_ms
        - entries
        - next
        - counts
        - buckets
        - buckets_from_ms
        - buckets_to_ms
        - outages
        - omitted
      properties:
        only_counted:
          type: array
          items: {$ref: "#/components/schemas/HistoryGap"}
          description: "times in which too many events came to store them all, so that `buckets` lacks some"
        from_ms:
          type: integer
          description: "the start of the range. Like all times in this object, it is in Unix milliseconds"
        to_ms: {type: integer}
        complete_since_ms:
          type: integer
          description: "earlier events of the requested topics may be missing"
        failures_complete_since_ms:
          type: integer
          description: >-
            like `complete_since_ms`, but only for failures, meaning all topics except `wait`, `rejection` and `other`.
            Events with those three topics never evict failures from the history
        entries:
          type: array
          description: "the newest first"
          items: {$ref: "#/components/schemas/ActivityEntry"}
        next:
          type: string
          description: "cursor of the next page; empty on the last one"
        counts:
          type: object
          additionalProperties: {type: integer}
          description: "the number of entries per topic in the whole range. All filters apply except `kind`"
        cases:
          type: object
          additionalProperties: {type: integer}
          description: >-
            like `counts`, but a pile-up counts as its waits, and a limit's change doesn't count. It includes the
            rejections, timeouts, expiries and failed runs that were only counted. Absent if there are no entries
        buckets_from_ms:
          type: integer
          description: "the start of the time that `buckets` covers. Without `trim`, it is the start of the range"
        buckets_to_ms: {type: integer}
        gaps:
          type: array
          description: "the times whose events may have been lost with a node, the oldest first"
          items: {$ref: "#/components/schemas/HistoryGap"}
        failed_tries:
          type: integer
          description: "the known failed tries of the requested keys, which have no entries. Absent with `kind` or `q`"
        buckets:
          type: array
          description: "a histogram with 60 equal intervals, which counts the entries of all pages by topic"
          items:
            type: object
            additionalProperties: {type: integer}
        outages:
          type: array
          description: "all outages in the range, regardless of the filters"
          items: {$ref: "#/components/schemas/Outage"}
        omitted:
          type: integer
          description: >-
            the number of unusual events in the range's minutes that were counted but not stored, because they exceeded
            the per-minute limits. It covers the requested key, or else all keys. With group=1, it excludes events that
            a pile-up counts
        omitted_failures:
          type: integer
          description: "how many of the events in `omitted` have a topic other than `wait`, `rejection` and `other`"
    ActivityEntry:
      type: object
      additionalProperties: false
      required: [topic, at_ms, event]
      properties:
        topic: {$ref: "#/components/schemas/Topic"}
        at_ms:
          type: integer
          description: "when the event happened. For an outage, a deadlock or a node's downtime, when it began"
        event:
          $ref: "#/components/schemas/PastEvent"
          description: "for an outage, a deadlock or a node's downtime, `held_for_ms` is how long it lasted"
        ongoing:
          type: boolean
          description: "true if the outage, deadlock or node's downtime hasn't ended"
        run:
          type: boolean
          description: "true if you can look up the event's key and token with GET /run"
        action:
          type: object
          additionalProperties: false
          required: [name, outcome, reason]
          properties:
            name: {type: string}
            outcome:
              type: string
              enum: [done, pending, rejected, unknown]
            reason: {type: string}
            user:
              type: string
              description: "only for the role operator"
            target:
              type: string
              description: "what it changed beside the key; only for the role operator"
            pause_ms:
              type: integer
              description: "the length of the pause that it asked for; only for the role operator"
            token:
              type: string
              description: "with pause_ms: the fencing token of the grant that it stopped"
    Client:
      type: object
      additionalProperties: false
      required: [name, tokens, addresses, connections, held, waiting, refused, events]
      properties:
        name:
          type: string
          description: "as requested"
        tokens:
          type: array
          description: "names of its client tokens"
          items: {type: string}
        addresses:
          type: array
          description: "without ports"
          items: {type: string}
        connections:
          type: array
          items: {$ref: "#/components/schemas/Connection"}
        nodes:
          type: array
          items: {$ref: "#/components/schemas/NodeConnections"}
        held:
          type: array
          description: "a row for each of its grants, at most 500"
          items: {$ref: "#/components/schemas/Row"}
        waiting:
          type: array
          description: "at most 500, the oldest of each connection first"
          items: {$ref: "#/components/schemas/LongWait"}
        refused:
          type: integer
          description: "timeouts and rejections among the events"
        events:
          type: array
          description: "of the last 24 hours, newest first, at most 200; GET /timeline has the others"
          items: {$ref: "#/components/schemas/PastEvent"}
    History:
      type: object
      additionalProperties: false
      required: [step_ms, age_ms, points, series, leaders]
      properties:
        step_ms: {type: integer}
        age_ms: {type: integer}
        points: {type: integer}
        series: {$ref: "#/components/schemas/Series"}
        leaders:
          type: array
          description: "leader changes in this time, oldest first; an empty id means that there was no leader"
          items:
            type: object
            additionalProperties: false
            required: [ago_ms, id]
            properties:
              ago_ms: {type: integer}
              id: {type: string}
        outages:
          type: array
          description: "the oldest first"
          items: {$ref: "#/components/schemas/Outage"}
    Series:
      type: object
      additionalProperties: false
      required: [granted, released, expired, timeout, busy, waiters, held, connections, wait_p50_ms, wait_p99_ms]
      properties:
        granted:
          type: array
          items:
            type: [number, "null"]
        released:
          type: array
          items:
            type: [number, "null"]
        expired:
          type: array
          items:
            type: [number, "null"]
        timeout:
          type: array
          items:
            type: [number, "null"]
        busy:
          type: array
          items:
            type: [number, "null"]
        waiters:
          type: array
          items:
            type: [number, "null"]
        held:
          type: array
          items:
            type: [number, "null"]
        connections:
          type: array
          items:
            type: [number, "null"]
        peak_waiters:
          type: array
          description: "the most waiters during each step, without standbys; `waiters` counts all at its end"
          items:
            type: [number, "null"]
        wait_p50_ms:
          type: array
          items:
            type: [number, "null"]
        wait_p99_ms:
          type: array
          items:
            type: [number, "null"]
    Keys:
      type: object
      additionalProperties: false
      required: [rows, total, matched, next]
      properties:
        rows:
          type: array
          items: {$ref: "#/components/schemas/Row"}
        total: {type: integer}
        matched: {type: integer}
        next: {type: string}
    Key:
      type: object
      additionalProperties: false
      required: [row, holder, holders, queue, queue_total, now_ms, grants]
      properties:
        row: {$ref: "#/components/schemas/Row"}
        holder: {$ref: "#/components/schemas/Holder"}
        queue:
          type: array
          items: {$ref: "#/components/schemas/Waiter"}
        queue_total: {type: integer}
        now_ms:
          type: integer
          description: "the Unix time that the other times count from"
        grants:
          type: array
          items: {$ref: "#/components/schemas/Past"}
        holders:
          type: array
          description: "a row for each current grant, oldest first, at most 100"
          items: {$ref: "#/components/schemas/Row"}
        next_holder:
          type: string
          description: "absent on the last page of holders"
        job:
          type: boolean
          description: "the key has a job record"
        pause:
          $ref: "#/components/schemas/Pause"
          description: "while its job is paused"
    Holder:
      type: object
      additionalProperties: false
      required: [client, address, subject, connection]
      properties:
        client: {type: string}
        address: {type: string}
        subject: {type: string}
        connection: {type: string}
    Past:
      description: "a grant that has ended"
      type: object
      additionalProperties: false
      required: [token, owner, client, address, end, held_for_ms, renewals, ago_ms, waited_ms]
      properties:
        words: {$ref: "#/components/schemas/Words"}
        token: {type: string}
        owner: {type: string}
        client: {type: string}
        address: {type: string}
        end:
          type: string
          enum: [released, expired, forced]
        cooldown_ms:
          type: integer
          description: "at the end of a grant: how long the key was to cool down"
        held_for_ms: {type: integer}
        renewals: {type: integer}
        ago_ms: {type: integer}
        waited_ms:
          type: integer
          description: "0 if it was less than 100 ms"
        outcome: {$ref: "#/components/schemas/GrantOutcome"}
        exit_code: {type: integer}
        signal: {type: integer}
        released_by: {$ref: "#/components/schemas/Releaser"}
        source:
          type: string
          description: "the file and line that acquired the lock, if its library reported them"
        errored:
          type: boolean
          description: "the holder's block ended with an error. Its absence doesn't mean success"
        gave_up: {$ref: "#/components/schemas/GaveUp"}
        still_running: {$ref: "#/components/schemas/StillRunning"}
        loss: {$ref: "#/components/schemas/Loss"}
        loss_ms: {$ref: "#/components/schemas/LossTime"}
        idle_ms: {$ref: "#/components/schemas/Idle"}
        wait_limit_ms: {$ref: "#/components/schemas/WaitLimit"}
        slots: {$ref: "#/components/schemas/Slots"}
        note: {type: string}
        trace_id: {type: string}
    Connection:
      type: object
      additionalProperties: false
      required: [id, address, client, client_token, subject, tls, state, age_ms, received, sent, pending]
      properties:
        id: {type: string}
        address: {type: string}
        client: {type: string}
        client_token: {type: string}
        subject: {type: string}
        tls: {type: boolean}
        state: {type: string}
        age_ms: {type: integer}
        received: {type: integer}
        sent: {type: integer}
        pending: {type: integer}
        node:
          type: string
          description: "missing on a single server"
        http:
          type: boolean
          description: "it uses the HTTP API instead of the lock port"
    ClosedConnection:
      type: object
      additionalProperties: false
      required:
        - id
        - address
        - client
        - client_token
        - subject
        - tls
        - state
        - age_ms
        - received
        - sent
        - pending
        - reason
        - ago_ms
        - duration_ms
      properties:
        id: {type: string}
        address: {type: string}
        client: {type: string}
        client_token: {type: string}
        subject: {type: string}
        tls: {type: boolean}
        state: {type: string}
        age_ms: {type: integer}
        received: {type: integer}
        sent: {type: integer}
        pending: {type: integer}
        reason: {type: string}
        ago_ms: {type: integer}
        duration_ms: {type: integer}
        node:
          type: string
          description: "missing on a single server"
        http:
          type: boolean
          description: "it uses the HTTP API instead of the lock port"
        error:
          type: string
          description: "why the handshake failed"
    Connections:
      type: object
      additionalProperties: false
      required: [open, open_total, limit, closed]
      properties:
        open:
          type: array
          items: {$ref: "#/components/schemas/Connection"}
        open_total: {type: integer}
        limit: {type: integer}
        closed:
          type: array
          items: {$ref: "#/components/schemas/ClosedConnection"}
        nodes:
          type: array
          description: "the answering node, or with all_nodes=1 each node; open_total and limit are their sums"
          items: {$ref: "#/components/schemas/NodeConnections"}
    NodeConnections:
      type: object
      description: "the connections of one node, on both ports"
      additionalProperties: false
      required: [id, open, limit]
      properties:
        id: {type: string}
        error:
          type: string
          description: "why they are unknown; the numbers are then 0"
        open: {type: integer}
        limit: {type: integer}
        clients:
          type: object
          description: "the open connections of the 1,000 clients with the most; only in GET /connections"
          additionalProperties: {type: integer}
    Clients:
      type: object
      description: "the clients of all nodes"
      additionalProperties: false
      required: [clients, total, knows_locks, nodes, failures, since_ms, gaps]
      properties:
        clients:
          type: array
          description: "at most 1,000, those that use the most first"
          items: {$ref: "#/components/schemas/ClientRow"}
        total: {type: integer}
        knows_locks:
          type: boolean
          description: "false if the answering node does not serve"
        nodes:
          type: array
          items: {$ref: "#/components/schemas/NodeConnections"}
        failures:
          type: array
          description: "at most 1,000, and up to 11 seconds behind"
          items: {$ref: "#/components/schemas/FailedConnections"}
        since_ms:
          type: integer
          description: "the Unix time from which failures and peaks are recorded"
        gaps:
          type: array
          items: {$ref: "#/components/schemas/RecordGap"}
    ClientRow:
      type: object
      description: "a program on one host"
      additionalProperties: false
      required: [name, connections]
      properties:
        name: {type: string}
        program:
          type: string
          description: "the name that it shares with its copies on other hosts"
        connections: {type: integer}
        nodes:
          type: array
          items: {type: string}
        peak: {$ref: "#/components/schemas/ConnectionPeak"}
        held: {$ref: "#/components/schemas/KeyCount"}
        waiting: {$ref: "#/components/schemas/KeyCount"}
    ConnectionPeak:
      type: object
      description: "the most connections in the last hour; each node samples its 8 largest clients every 10 seconds"
      additionalProperties: false
      required: [count, at_ms]
      properties:
        count: {type: integer}
        at_ms: {type: integer}
    KeyCount:
      type: object
      description: "the number of holds or waits, with the key and the age of the oldest"
      additionalProperties: false
      required: [count, key, for_ms]
      properties:
        count: {type: integer}
        standbys:
          type: integer
          description: "how many of the waits are those of standbys"
        key: {type: string}
        for_ms: {type: integer}
    FailedConnections:
      type: object
      description: "the connections of one client that failed in the same way"
      additionalProperties: false
      required: [client, host, reason, count, from_ms, to_ms]
      properties:
        client:
          type: string
          description: "the name that it claims, if it sent one"
        host:
          type: string
          description: "empty for the sum of further clients"
        http: {type: boolean}
        reason: {type: string}
        error: {type: string}
        count: {type: integer}
        from_ms: {type: integer}
        to_ms: {type: integer}
        nodes:
          type: array
          items: {type: string}
    ProblemList:
      type: object
      description: "the list on Overview"
      additionalProperties: false
      required: [from_ms, to_ms, now_ms, complete, rows, gaps]
      properties:
        from_ms:
          type: integer
          description: "later than asked if the records begin later"
        to_ms: {type: integer}
        now_ms: {type: integer}
        complete:
          type: boolean
          description: "false if this node doesn't know the current locks and jobs"
        only_jobs:
          type: boolean
          description: "there are jobs, and nothing else seems to acquire locks"
        console_url:
          type: string
          description: "where people open the console, for links to the rows' pages"
        rows:
          type: array
          description: "up to 500 current problems whatever the range (a gap counts any others), then the earlier ones with the gravest first, then the neutral changes"
          items: {$ref: "#/components/schemas/ProblemRow"}
        gaps:
          type: array
          items: {$ref: "#/components/schemas/RecordGap"}
        requests: {$ref: "#/components/schemas/Requests"}
    ProblemRow:
      type: object
      description: "one problem with its repeats; the texts are for people, and can change"
      additionalProperties: false
      required: [id, kind, title, where, summary]
      properties:
        id:
          type: string
          description: "stays the same while the row's figures change"
        kind:
          type: string
          description: "as in a Fact or a Concern, or `action` for a neutral row"
        title: {type: string}
        code:
          type: string
          description: "identifies the title of a row about jobs, such as `failed_run` or `job_late`"
        where:
          type: string
          description: "such as a key, a pattern or a node; empty for the whole server"
        who:
          type: string
          description: "the affected client or program, or a job's label"
        summary: {type: string}
        detail:
          type: string
          description: "whole sentences, in one or more lines"
        has_page:
          type: boolean
          description: "always true, because /problem explains every row"
        output_of:
          type: object
          description: "the parameters of /run/output for a run that explains the row; only for those who may read it"
          additionalProperties: false
          required: [key, token]
          properties:
            key: {type: string}
            token: {type: string}
        current:
          type: boolean
          description: "it is still going on"
        severe:
          type: boolean
          description: "work may have overlapped, or isn't being done"
        neutral:
          type: boolean
          description: "a change that harmed nobody; it doesn't count as a problem"
        from_ms: {type: integer}
        to_ms: {type: integer}
        count:
          type: integer
          description: "within the list's range"
        unit:
          type: string
          description: "what count counts, in the singular"
        at_least:
          type: boolean
          description: "the count may be too low, because not every event was kept"
        chart:
          type: array
          description: "relative heights for equal parts of the list's range"
          items: {type: integer}
        keys:
          type: array
          description: "the most affected keys or patterns"
          items: {type: string}
        programs:
          type: array
          items: {type: string}
        links:
          type: array
          description: "the first leads to the best evidence"
          items: {$ref: "#/components/schemas/FactLink"}
        concern: {$ref: "#/components/schemas/Concern"}
    ProblemPage:
      type: object
      description: "the texts are for people, and can change"
      additionalProperties: false
      required: [row, now_ms, harm, cause, culprit, pattern, last, explained, times, counts]
      properties:
        row: {$ref: "#/components/schemas/ProblemRow"}
        now_ms: {type: integer}
        log_url:
          type: string
          description: "admin.log_url, filled in for the culprit, or one of its clients, and the times of `logs`"
        logs:
          type: object
          description: "whose logs show the cause, from before its hold or its last renewal; Unix times in ms"
          additionalProperties: false
          required: [of, from, to]
          properties:
            of: {type: string}
            from: {type: integer}
            to: {type: integer}
        nodes:
          type: object
          description: "what the nodes did between two Unix times in ms; only for a problem of the nodes"
          additionalProperties: false
          required: [from, to, lanes]
          properties:
            from: {type: integer}
            to: {type: integer}
            lanes:
              type: array
              items:
                type: object
                additionalProperties: false
                required: [node, states]
                properties:
                  node: {type: string}
                  states:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [state, from, to]
                      properties:
                        state:
                          type: string
                          enum: [leader, down, stalled]
                        from: {type: integer}
                        to: {type: integer}
        holds_gone:
          type: boolean
          description: "the history no longer has the holds of that time"
        harm:
          type: string
          description: "empty for a harmless change"
        cause: {type: string}
        present:
          type: array
          description: "what the row's concern says beyond the harm and the cause"
          items: {type: string}
        advice: {type: string}
        symptom:
          type: string
          description: "the gravest one, such as overlap, lost or timeout"
        measure:
          type: string
          description: "what the cause compares, such as hold or rate"
        keys:
          type: array
          description: "the most affected ones"
          items: {type: string}
        culprit: {$ref: "#/components/schemas/Culprit"}
        also:
          type: array
          description: "the lesser culprits"
          items: {$ref: "#/components/schemas/Culprit"}
        comparison:
          type: object
          description: "the figures that support the cause"
          additionalProperties: false
          required: [title, bars]
          properties:
            title: {type: string}
            bars:
              type: array
              items:
                type: object
                additionalProperties: false
                required: [label, value, text]
                properties:
                  label: {type: string}
                  value: {type: number}
                  text: {type: string}
                  blamed: {type: boolean}
        chain:
          type: array
          description: "the holders between the victims and the culprit, which were waiting themselves"
          items:
            type: object
            additionalProperties: false
            required: [holder, program, waits_for]
            properties:
              holder: {type: string}
              program: {type: string}
              waits_for: {type: string}
        pattern: {type: string}
        last: {$ref: "#/components/schemas/ProblemTime"}
        explained: {$ref: "#/components/schemas/ProblemTime"}
        times:
          type: array
          items: {$ref: "#/components/schemas/ProblemTime"}
        counts:
          type: array
          description: "by minute, or coarser for the older parts of a long problem"
          items: {$ref: "#/components/schemas/ProblemTime"}
        clients:
          type: array
          description: "the most affected ones"
          items: {type: string}
        effects:
          type: array
          description: "the lesser symptoms"
          items:
            type: object
            additionalProperties: false
            required: [title, where, text]
            properties:
              title: {type: string}
              where: {type: string}
              text: {type: string}
        others:
          type: array
          description: "other programs' problems in the time that the cause explains, the one with the nearest start first"
          items:
            type: object
            additionalProperties: false
            required: [program, id, title, where, key, from, to]
            properties:
              program: {type: string}
              id: {type: string}
              title: {type: string}
              where: {type: string}
              key: {type: string}
              from: {type: integer}
              to: {type: integer}
    Culprit:
      type: object
      description: "the values that explain a part of the harm"
      additionalProperties: false
      properties:
        program: {type: string}
        client: {type: string}
        example:
          type: string
          description: "the program's most blamed client, if none stands out"
        source: {type: string}
        key: {type: string}
        rollout:
          type: integer
          description: "the Unix time in ms of the rollout with which it began"
        "n":
          type: integer
          description: "how many harms a lesser culprit has caused"
    ProblemTime:
      type: object
      description: "a range of Unix times in ms"
      additionalProperties: false
      required: [from, to]
      properties:
        from: {type: integer}
        to: {type: integer}
        "n":
          type: integer
          description: "how often the harm occurred"
        of:
          type: integer
          description: "how many holds ended, for errors, or how many requests were answered, for timeouts and failed tries"
    Recent:
      type: object
      description: "what went wrong between two Unix times; it affects neither the health nor notifications"
      additionalProperties: false
      required: [from_ms, to_ms, facts, gaps]
      properties:
        from_ms:
          type: integer
          description: "less than 15 minutes ago if the records begin later"
        to_ms: {type: integer}
        facts:
          type: array
          description: "the one that ended last comes first"
          items: {$ref: "#/components/schemas/Fact"}
        gaps:
          type: array
          items: {$ref: "#/components/schemas/RecordGap"}
    Fact:
      type: object
      description: "something that went wrong, once or repeatedly; the texts are for people, and can change"
      additionalProperties: false
      required: [kind, from_ms, to_ms, headline, detail, link]
      properties:
        kind:
          type: string
          description: "such as expired, overlap, requests, usage, outage, node, disk or clients; later versions can add kinds"
        severe:
          type: boolean
          description: "work may have overlapped, or no locks were granted"
        from_ms: {type: integer}
        to_ms: {type: integer}
        headline: {type: string}
        detail: {type: string}
        link: {$ref: "#/components/schemas/FactLink"}
    FactLink:
      type: object
      description: "the console page that explains a fact"
      additionalProperties: false
      required: [text, page]
      properties:
        text: {type: string}
        page: {type: string}
    RecordGap:
      type: object
      description: "a time in which records are missing"
      additionalProperties: false
      required: [from_ms, to_ms, text]
      properties:
        from_ms: {type: integer}
        to_ms: {type: integer}
        text: {type: string}
    InFlight:
      type: object
      additionalProperties: false
      required: [in_use, limit]
      properties:
        in_use: {type: integer}
        limit: {type: integer}
    Admission:
      type: object
      additionalProperties: false
      required: [limits, in_flight, capacity, rejected]
      properties:
        totals_since:
          type: string
          format: date-time
          description: "when the totals started counting. They survive a failover, but are reset when all nodes restart"
        limits:
          type: array
          items: {$ref: "#/components/schemas/Limit"}
        in_flight:
          type: object
          description: "requests in flight by type: acquires, releases, renewals"
          additionalProperties: {$ref: "#/components/schemas/InFlight"}
        capacity:
          type: object
          description: >-
            configured maximums: waiters_per_key, waiters, keys, connections (on the lock port), http_connections
          additionalProperties: {type: integer}
        rejected:
          type: object
          description: "acquires rejected since `totals_since`, by reason"
          additionalProperties: {type: integer}
    Member:
      description: "a member of the cluster, as the node that answers sees it"
      type: object
      additionalProperties: false
      required: [id, raft, client, admin, role, health, health_for_ms, reason, applied_index, lag, supports_level]
      properties:
        id: {type: string}
        raft:
          type: string
          description: "address for the other nodes"
        client:
          type: string
          description: "address for clients"
        admin:
          type: string
          description: "address of the admin server"
        role:
          type: string
          enum: [leader, voter, nonvoter]
        health:
          type: string
          enum: [healthy, behind, draining, waiting, out_of_service, diverged, unreachable, unknown]
        health_for_ms:
          type: integer
          description: "how long the health has been the same; 0 if that is not known"
        reason:
          type: string
          description: "why the member is not healthy"
        applied_index: {type: integer}
        lag:
          type: integer
          description: "log entries behind the leader"
        supports_level:
          type: integer
          description: "newest feature level that the member supports"
        says_removed:
          type: boolean
          description: "true if this member reports that the responding node was removed from the cluster"
        starting:
          type: boolean
          description: "true if the member reports that it is opening its data directory"
        empty:
          type: boolean
          description: "true if the member reports that it has no data"
        needed:
          type: string
          description: "why the other voters would lack a connected majority without it, although enough of them run"
    Upgrade:
      description: "a rise of the feature level that is still to come"
      type: object
      additionalProperties: false
      required: [level, target, enables, waiting_for, message, hint]
      properties:
        level:
          type: integer
          description: "current feature level"
        target:
          type: integer
          description: "next feature level"
        automatic:
          type: boolean
          description: "only from a leader of version 0.11.0: true if you don't need to finalize the upgrade"
        enables:
          type: array
          items: {type: string}
        waiting_for:
          type: array
          items: {type: string}
          description: "the members that aren't ready for the next level. If the list is empty, it can be reached"
        message: {type: string}
        hint: {type: string}
    Notice:
      description: "a problem, and what to do about it"
      type: object
      additionalProperties: false
      required: [message, hint]
      properties:
        message: {type: string}
        hint: {type: string}
        name:
          type: string
          description: >-
            identifies the problem while its texts change, such as limit/keys or node/b; notices with the same name are
            one problem
        kind:
          type: string
          description: >-
            set for notices that programs tell from the others: lost_records, certificate_ending, certificate_expired,
            limit_reached, refused_work, restart_due, settings_returned, stranger, credentials_unconfirmed,
            backups_stopped, audit_failing
        topic:
          type: string
          description: "the console's address manual/topic/TOPIC leads to the section of the manual that explains it"
        without_keys: {$ref: "#/components/schemas/NoticeWithoutKeys"}
        title: {type: string}
        summary:
          type: string
          description: "the message as one plain sentence, without the original error"
        advice: {$ref: "#/components/schemas/Advice"}
        detail:
          type: string
          description: "the original error, if there is one"
    Advice:
      description: "the hint in parts, each with the command that follows its text"
      type: array
      items:
        type: object
        additionalProperties: false
        required: [text]
        properties:
          text: {type: string}
          command: {type: string}
    NoticeWithoutKeys:
      description: "present if the notice can name keys or prefixes: the same texts without them"
      type: object
      additionalProperties: false
      required: [message, hint]
      properties:
        message: {type: string}
        hint: {type: string}
        kind: {type: string}
    Health:
      description: "the verdict on a server or a cluster, with everything that needs attention"
      type: object
      additionalProperties: false
      required: [state, problems]
      properties:
        state:
          type: string
          enum: [healthy, degraded, unavailable]
        problems:
          type: array
          items: {$ref: "#/components/schemas/Notice"}
        warnings:
          description: "failed reloads and failed webhook deliveries. They don't affect `state`"
          type: array
          items: {$ref: "#/components/schemas/Notice"}
        advisories:
          description: >-
            warnings that any client can cause, such as lost grants, or that only time ends, such as fencing tokens
            ahead of the clock. Show them, but don't alert on them
          type: array
          items: {$ref: "#/components/schemas/Notice"}
        jobs: {$ref: "#/components/schemas/JobAlerts"}
        deadlocks:
          description: >-
            up to 16 cycles of clients that wait for each other, which also appear in `problems`. To break a deadlock, release the
            lock identified by its `key` and `token`
          type: array
          items:
            type: object
            additionalProperties: false
            required: [message, hint, key, token, client]
            properties:
              name: {type: string}
              topic: {type: string}
              message: {type: string}
              hint: {type: string}
              without_keys: {$ref: "#/components/schemas/NoticeWithoutKeys"}
              title: {type: string}
              summary: {type: string}
              advice: {$ref: "#/components/schemas/Advice"}
              key: {type: string}
              token: {type: string}
              client: {type: string}
    JobState:
      type: string
      enum:
        - impossible
        - paused
        - overdue
        - late
        - failing
        - missed
        - conflict
        - slow
        - cut_short
        - running
        - idle
        - succeeded
        - finished
      description: >-
        a job has the first state in this list that applies. The states from `impossible` to `slow` are problems, except
        `paused`. `finished` is displayed as "result unknown"
    JobCounts:
      type: object
      additionalProperties: {type: integer}
      description: >-
        the number of jobs in each state. If you filter by `machine` or `line`, only the jobs of that host or crontab
        entry are counted
    JobAlerts:
      description: "present while any job is alerting. Job alerts don't affect the server's health state"
      type: object
      additionalProperties: false
      required: [alerting, states, message]
      properties:
        alerting: {type: integer}
        states:
          type: object
          additionalProperties: {type: integer}
          description: "the number of these jobs by state"
        message:
          type: string
          description: "a human-readable summary, such as: 3 jobs need attention (2 failing, 1 slow)"
    Jobs:
      type: object
      additionalProperties: false
      required: [rows, total, matched, states, next]
      properties:
        rows:
          type: array
          items: {$ref: "#/components/schemas/Job"}
        total: {type: integer}
        matched: {type: integer}
        states: {$ref: "#/components/schemas/JobCounts"}
        found_states:
          type: object
          additionalProperties: {type: integer}
          description: "like `states`, but counts only the jobs that the search finds. Absent without a search"
        also_failed:
          type: object
          additionalProperties: {type: integer}
          description: "with `state=failing`, counts the jobs whose last run failed too, but that are late or overdue"
        next:
          type: string
          description: "empty on the last page"
        entries:
          type: array
          items: {$ref: "#/components/schemas/JobEntry"}
          description: "with group; missing if nothing matches"
        machine:
          type: string
          description: "repeats the parameter"
    JobEntry:
      description: "a single job, or a crontab entry that is watched on many hosts"
      type: object
      additionalProperties: false
      required: [job]
      properties:
        job: {$ref: "#/components/schemas/Job"}
        line: {$ref: "#/components/schemas/JobLine"}
        incident:
          type: boolean
          description: "the job has an open incident"
        machine:
          type: string
          description: "the host that runs a watched job"
        own:
          type: boolean
          description: "true if only that host watches the job, and its key has never been locked"
    JobLine:
      description: >-
        the jobs that one crontab entry has on different hosts. The `job` field next to this object holds the job whose state best
        represents the group
      type: object
      additionalProperties: false
      required: [name, machines, states, parts]
      properties:
        name:
          type: string
          description: "pass this name in the query parameter `line` to list the jobs"
        machines:
          type: integer
          description: "the number of hosts, not counting those that have removed the crontab entry"
        states:
          type: object
          additionalProperties: {type: integer}
          description: "the number of hosts whose job is in each state"
        last_success:
          type: string
          format: date-time
          description: "the most recent success on any host"
        schedules_differ:
          type: boolean
          description: "true if some hosts use a different schedule from the one in `job`"
        parts:
          description: "the group's problems, the most important first"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [text]
            properties:
              text:
                type: string
                description: "a human-readable summary, such as: fails on 3 of 500"
              machines:
                type: array
                items: {type: string}
                description: "the affected hosts, if there are no more than three"
    Job:
      type: object
      additionalProperties: false
      required: [key, state, text, created, runs, now, alerting]
      properties:
        key: {type: string}
        state: {$ref: "#/components/schemas/JobState"}
        text:
          type: string
          description: "a human-readable reason for the state"
        detail:
          type: string
          description: "`text` without the name of the state, if `text` begins with that name"
        advice:
          type: string
          description: "human-readable advice on fixing the job's problem, with one step per line"
        steps:
          description: "the lines of advice"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [text]
            properties:
              text: {type: string}
              command:
                type: string
                description: "a command or flags to copy, which follow the text"
        schedule: {$ref: "#/components/schemas/JobSchedule"}
        conflict:
          $ref: "#/components/schemas/JobSchedule"
          description: "the schedule of another host, while the hosts disagree about the schedule"
        period_ms:
          type: integer
          description: "nominal length of its period; absent with a schedule"
        zone: {type: string}
        done_until:
          type: string
          format: date-time
          description: "runs that start earlier are skipped"
        overdue_ms: {type: integer}
        cooldown_until:
          type: string
          format: date-time
          description: "only in GET /job, while the key cools down"
        overdue_at:
          type: string
          format: date-time
        created:
          type: string
          format: date-time
        last_run:
          $ref: "#/components/schemas/JobRun"
          description: "it may still be running"
        last_success: {$ref: "#/components/schemas/JobRun"}
        last_failure: {$ref: "#/components/schemas/JobRun"}
        runs:
          type: array
          items: {$ref: "#/components/schemas/JobRun"}
          description: "oldest first"
        now:
          type: string
          format: date-time
          description: "the server's time"
        alerting:
          type: boolean
          description: "true if the job is in a problem state, and `alert_after` doesn't suppress the alert"
        alert_after:
          type: integer
          description: "how many periods in a row without a success raise an alert; absent for 1"
        warn_after_ms:
          type: integer
          description: "how long a run may last before the job is slow; absent if there is no limit yet"
        slow_at:
          type: string
          format: date-time
          description: >-
            when the current run starts to count as slow. Even after that time, `state` may show a more urgent problem
        pause:
          $ref: "#/components/schemas/Pause"
          description: "present while the job is paused"
        stop:
          $ref: "#/components/schemas/Stop"
          description: "present if an operator has asked the current run to stop"
        stoppable:
          type: boolean
          description: "only in GET /job: the current run can be asked to stop. Its token is in last_run"
        watched:
          type: boolean
          description: "true if the job runs without holding a lock, so that a pause doesn't skip its runs"
        label:
          type: string
          description: >-
            the job's display name, such as artisan schedule:run. It comes from a client, so escape it before you
            display it
        file:
          type: string
          description: "one of the files that declare the job. `machines` lists all of them"
        caveat:
          type: string
          description: "why the crontab entry's exit code may not reflect whether the work succeeded"
        incidents:
          type: array
          items: {$ref: "#/components/schemas/JobIncident"}
          description: >-
            the job's incidents from up to 90 days back, newest first. Only the newest can still be open. Present only
            in GET /job
        earlier_runs:
          type: array
          items: {$ref: "#/components/schemas/JobRun"}
          description: "some of the runs before `runs`, preferring failed and unusual ones. Present only in GET /job"
        runs_since:
          type: string
          format: date-time
          description: "`runs` may lack the runs before this time. Present only in GET /job"
        skips_since:
          type: string
          format: date-time
          description: "GET /timeline may lack the job's skipped starts before this time. Present only in GET /job"
        incidents_since:
          type: string
          format: date-time
          description: "`incidents` is complete from this time on. Present only in GET /job"
        machines:
          description: >-
            the hosts that have started or declared the job, beginning with the host that started it most recently
          type: array
          items:
            type: object
            additionalProperties: false
            required: [host]
            properties:
              host: {type: string}
              last_asked:
                type: string
                format: date-time
                description: "when this host last started the job. Absent if it has never started the job"
              declared_in:
                type: array
                items: {type: string}
                description: "its files that declare the job"
              silent:
                type: boolean
                description: >-
                  true if this host should have started the job for the latest scheduled time that is due, but hasn't
    Pause:
      description: "an operator's order to skip the runs of a job"
      type: object
      additionalProperties: false
      required: [since, until, by, reason]
      properties:
        since:
          type: string
          format: date-time
        until:
          type: string
          format: date-time
        by: {type: string}
        reason: {type: string}
    Stop:
      description: "an operator's request to end the work of a grant"
      type: object
      additionalProperties: false
      required: [by, reason, at]
      properties:
        by: {type: string}
        reason: {type: string}
        at:
          type: string
          format: date-time
    JobIncident:
      description: "a span of time in which a job needed somebody's attention"
      type: object
      additionalProperties: false
      required: [since, opened, cause]
      properties:
        since:
          type: string
          format: date-time
          description: "the start of the first run or period that went wrong"
        opened:
          type: string
          format: date-time
          description: "when the problem began to need attention"
        end:
          type: string
          format: date-time
          description: "absent while it is open"
        ended_by:
          type: string
          description: "succeeded, paused, forgotten or cleared"
        cause:
          $ref: "#/components/schemas/JobState"
          description: "the state with which it began"
        runs:
          description: "its first and latest failed runs, slow runs and missed periods, oldest first"
          type: array
          items:
            type: object
            additionalProperties: false
            required: [start, text]
            properties:
              start:
                type: string
                format: date-time
              text: {type: string}
              host: {type: string}
              token:
                type: string
                description: "present while GET /run has the run"
        group:
          description: >-
            the cause that this incident shares with other jobs. Their alerts are combined into one incident
          type: object
          additionalProperties: false
          required: [id, kind, text]
          properties:
            id: {type: string}
            kind:
              type: string
              description: >-
                failing_line, late_line, silent_machine, silent_machines or cloned_machine. The two silent kinds also
                cover the late jobs of hosts that have reported since.
            text:
              type: string
              description: "a human-readable description of the cause"
            machine: {type: string}
            line: {type: string}
    JobSchedule:
      type: object
      additionalProperties: false
      required: [text, words, zone, late_after_ms, client, host]
      properties:
        text:
          type: string
          description: "as in a crontab"
        words:
          type: string
          description: "the schedule in plain English"
        zone: {type: string}
        next_tick:
          type: string
          format: date-time
          description: "absent if this node doesn't know the zone"
        late_after_ms: {type: integer}
        client:
          type: string
          description: "the last client that started the job with this schedule"
        host:
          type: string
          description: "the first word of client"
    JobRun:
      description: "a run, or the reason why a period had none"
      type: object
      additionalProperties: false
      required: [outcome, text, start, duration_ms]
      properties:
        clients:
          type: array
          items: {type: string}
          description: "only in GET /timeline: the client that ran, or all that were skipped together"
        unusual:
          type: string
          description: "only in GET /timeline: why the entry needs a look. Equal cases have the same text"
        has_page:
          type: boolean
          description: "only in GET /timeline: true if GET /run knows the run"
        outcome:
          type: string
          enum:
            - succeeded
            - cut_short
            - failed
            - signalled
            - timed_out
            - interrupted
            - lost
            - revoked
            - finished
            - running
            - waiting
            - missed
            - not_asked
            - paused
            - overlapped
            - skipped
          description: >-
            `succeeded` and `cut_short` count as successes. `waiting`, `missed`, `not_asked` (no host started the job),
            `paused` and `overlapped` mean that the job didn't run. So does `skipped`, which only GET /timeline has
        text:
          type: string
          description: "a human-readable description of the outcome"
        detail:
          type: string
          description: "`text` without the name of the outcome, if `text` begins with that name"
        code:
          type: integer
          description: "the exit code or the signal"
        token: {type: string}
        client: {type: string}
        host:
          type: string
          description: "the first word of client"
        behind:
          type: string
          description: >-
            for `waiting`, `missed` and `overlapped`, the holder that blocked the run. If the history doesn't have the
            wait's cause, this is the client that held the lock when the job first requested it
        start:
          type: string
          format: date-time
        end:
          type: string
          format: date-time
        duration_ms: {type: integer}
        tick:
          type: string
          format: date-time
          description: >-
            the scheduled time that the run counts for, if a schedule or its client names one. For `not_asked`, the first scheduled
            time without a run
        period_end:
          type: string
          format: date-time
        again:
          type: boolean
          description: "true if the run was forced to go ahead even if the job had already succeeded in this period"
        periods:
          type: integer
          description: >-
            how many periods (or scheduled times, up to 100) this item covers. Present for `not_asked`, and for `paused`
            if the item covers several. `period_end` is then the end of the last one
        outage:
          type: boolean
          description: "with not_asked: the server was unavailable"
        stopped: {$ref: "#/components/schemas/Stop"}
        watched:
          type: boolean
          description: "true if the run didn't hold a lock. Its `token` is then only an ID, not a fencing token"
        lost_in:
          description: >-
            the outage that ended the run, lost its reports, or kept hosts from requesting the lock at the scheduled times. `text`
            also mentions the outage
          type: object
          additionalProperties: false
          required: [id, from_ms, to_ms]
          properties:
            id:
              type: string
              description: "the ID of the outage's entry in GET /activity"
            from_ms:
              type: integer
              description: "Unix time"
            to_ms:
              type: integer
              description: "Unix time"
    NodeList:
      type: object
      additionalProperties: false
      required: [nodes]
      properties:
        nodes:
          type: array
          items: {$ref: "#/components/schemas/NodeVitals"}
    NodeVitals:
      type: object
      description: "what is unknown is left out"
      additionalProperties: false
      required: [id]
      properties:
        id: {type: string}
        version: {type: string}
        writes:
          type: object
          description: "the writes to the Raft log in the last minute"
          additionalProperties: false
          required: [count, mean_ms, longest_ms, slow]
          properties:
            count: {type: integer}
            mean_ms: {type: number}
            longest_ms: {type: number}
            slow: {type: boolean}
        space:
          type: object
          description: "the fullest disk of the data directory"
          additionalProperties: false
          required: [free_bytes, low]
          properties:
            free_bytes: {type: integer}
            low: {type: boolean}
        certificate:
          type: object
          description: "the certificate or CA that needs attention most, and otherwise the first one to expire"
          additionalProperties: false
          required: [state]
          properties:
            state:
              type: string
              enum: [none, valid, ending, urgent, expired]
            use: {type: string}
            expires_ms:
              type: integer
              description: "a Unix time"
        error:
          type: string
          description: "why something is unknown"
    Cluster:
      type: object
      additionalProperties: false
      required: [clustered, self, leader, term, quorum, members, indexes, last_contact_ms]
      properties:
        clustered: {type: boolean}
        self: {type: string}
        leader: {type: string}
        term: {type: integer}
        quorum: {type: integer}
        members:
          type: array
          items: {$ref: "#/components/schemas/Member"}
        indexes:
          type: object
          additionalProperties: {type: integer}
        last_contact_ms: {type: integer}
    TraceRow:
      type: object
      additionalProperties: false
      required: [id, key, outcome, owner, ago_ms, duration_ms, sampling_reason]
      properties:
        token: {type: string}
        failure:
          type: boolean
          description: "a timeout, a rejection, failed work, or an expired or lost lock"
        id: {type: string}
        key: {type: string}
        outcome: {type: string}
        owner: {type: string}
        ago_ms: {type: integer}
        duration_ms: {type: integer}
        client: {type: string}
        caller_trace_id:
          type: string
          description: "the id of the caller's trace, if that was not sampled; a search for it finds this trace"
        wait_cause_text:
          type: string
          description: "a human-readable reason why the acquire waited"
        span:
          type: string
          description: "id of the first span; the requests of one caller's trace have the same trace id"
        sampling_reason:
          type: string
          description: >-
            why the trace was recorded: caller, sampled, slow, unknown outcome, linked from another trace, a failed
            run, an expired lease, or a lost lock
        name:
          type: string
          description: "name of the first span: acquire, release, expire, lost or run"
        standby:
          type: boolean
          description: "the acquire waited on purpose, to take over from the holder"
    Traces:
      type: object
      additionalProperties: false
      required: [tracing, traces]
      properties:
        tracing: {type: boolean}
        oldest_ago_ms:
          type: integer
          description: "age of the oldest trace that was searched for this list"
        traces:
          type: array
          items: {$ref: "#/components/schemas/TraceRow"}
    Link:
      type: object
      additionalProperties: false
      required: [trace, span]
      properties:
        trace: {type: string}
        span: {type: string}
        gone:
          type: boolean
          description: "the server no longer has that trace"
    Span:
      type: object
      additionalProperties: false
      required: [id, parent, name, start_ms, duration_ms, attributes, links, error]
      properties:
        id: {type: string}
        parent: {type: string}
        name: {type: string}
        trace:
          type: string
          description: "id of its trace; only in `grant_spans`"
        start_ms: {type: number}
        duration_ms: {type: number}
        attributes:
          type: object
          additionalProperties: {type: string}
        links:
          type: array
          items: {$ref: "#/components/schemas/Link"}
        error: {type: string}
    Trace:
      type: object
      additionalProperties: false
      required: [id, key, outcome, duration_ms, ago_ms, spans]
      properties:
        words: {$ref: "#/components/schemas/Words"}
        id: {type: string}
        key: {type: string}
        outcome: {type: string}
        duration_ms: {type: number}
        ago_ms: {type: integer}
        spans:
          type: array
          items: {$ref: "#/components/schemas/Span"}
        grant_spans:
          type: array
          description: >-
            the first span of each trace in memory with the same fencing token, such as its acquire, hold and release.
            Their `start_ms` counts from the earliest one
          items: {$ref: "#/components/schemas/Span"}
    Event:
      type: object
      additionalProperties: false
      required: [kind]
      properties:
        words:
          $ref: "#/components/schemas/Words"
          description: "only in the console's feed"
        seq: {type: string}
        ago_ms: {type: integer}
        at_ms:
          type: integer
          description: "Unix time"
        kind: {type: string}
        cooldown_ms:
          type: integer
          description: "at the end of a grant: how long the key was to cool down"
        key: {type: string}
        token: {type: string}
        owner: {type: string}
        client: {type: string}
        address: {type: string}
        waited_ms: {type: integer}
        held_for_ms: {type: integer}
        renewals: {type: integer}
        text: {type: string}
        dropped: {type: integer}
        cause: {$ref: "#/components/schemas/WaitCause"}
        standby: {$ref: "#/components/schemas/Standby"}
        outcome: {$ref: "#/components/schemas/GrantOutcome"}
        exit_code: {type: integer}
        signal: {type: integer}
        released_by: {$ref: "#/components/schemas/Releaser"}
        source:
          type: string
          description: "the file and line that acquired the lock, if its library reported them"
        errored:
          type: boolean
          description: "the holder's block ended with an error. Its absence doesn't mean success"
        gave_up: {$ref: "#/components/schemas/GaveUp"}
        still_running: {$ref: "#/components/schemas/StillRunning"}
        loss: {$ref: "#/components/schemas/Loss"}
        loss_ms: {$ref: "#/components/schemas/LossTime"}
        idle_ms: {$ref: "#/components/schemas/Idle"}
        wait_limit_ms: {$ref: "#/components/schemas/WaitLimit"}
        slots: {$ref: "#/components/schemas/Slots"}
        note: {type: string}
        trace_id: {type: string}
    AuditLine:
      type: object
      additionalProperties: false
      required: [seq, at, user, role, address, via, action, reason, outcome, previous, hash, log]
      properties:
        words: {$ref: "#/components/schemas/Words"}
        log:
          type: string
          description: "the node whose log has this entry; empty on a single server"
        seq: {type: integer}
        at: {type: string}
        node: {type: string}
        user: {type: string}
        role: {type: string}
        address: {type: string}
        via: {type: string}
        action: {type: string}
        target:
          type: object
          additionalProperties: {type: string}
        reason: {type: string}
        outcome:
          type: string
          enum: [requested, done, pending, rejected, unknown]
          description: "requested is written before the action starts, one of the others after it"
        error: {type: string}
        previous: {type: string}
        hash: {type: string}
    Audit:
      type: object
      additionalProperties: false
      required: [lines, file, nodes]
      properties:
        lines:
          type: array
          items: {$ref: "#/components/schemas/AuditLine"}
        file:
          type: string
          description: "audit log file of the node that answers; empty if it cannot be opened"
        complete_since_ms:
          type: integer
          description: >-
            Unix time before which entries of the range may be missing, even if older ones are listed: the limit was
            reached, a node has older entries only in its file, or a log was lost or moved away. Missing if all is there
        more:
          type: boolean
          description: >-
            true if `limit` cut off older entries. To get them, repeat the request with `to` set to the time of the
            oldest entry
        nodes:
          type: array
          description: "the nodes whose logs were requested, and removed nodes that may have had entries in the range"
          items:
            type: object
            additionalProperties: false
            required: [id, error]
            properties:
              id: {type: string}
              error:
                type: string
                description: "why the entries of this node are missing; empty if they are not"
              removed:
                type: boolean
                description: "the node is no longer a member, so its entries are missing for good"
              began_ms:
                type: integer
                description: >-
                  Unix time of the first entry in the node's file; missing if it has none
    Setting:
      type: object
      additionalProperties: false
      required: [key, value, source]
      properties:
        key: {type: string}
        value: {type: string}
        source: {type: string}
    Config:
      type: object
      additionalProperties: false
      required: [settings]
      properties:
        settings:
          type: array
          items: {$ref: "#/components/schemas/Setting"}
        file:
          type: string
          description: "the file that a reload reads; empty without one"
    Fault:
      type: object
      additionalProperties: false
      required: [field, text]
      properties:
        field: {type: string}
        text: {type: string}
    PreviewFile:
      type: object
      additionalProperties: false
      required: [path, mode, bytes, secret, text]
      properties:
        path: {type: string}
        mode: {type: string}
        bytes: {type: integer}
        secret: {type: boolean}
        text: {type: string}
    Preview:
      type: object
      additionalProperties: false
      required: [faults, notes, toml, files]
      properties:
        faults:
          type: array
          items: {$ref: "#/components/schemas/Fault"}
        notes:
          type: array
          items: {$ref: "#/components/schemas/Fault"}
        toml: {type: string}
        spec:
          type: object
          description: "with init: the completed cluster.toml as JSON"
        files:
          type: array
          items: {$ref: "#/components/schemas/PreviewFile"}
