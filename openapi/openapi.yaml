openapi: 3.0.3
info:
  title: witan
  version: 0.0.0 # a server puts its own version here
  description: |
    witan is a highly available key-value store for configuration, service discovery, locks and leader election. These commands write a key, read it, and wait for its next change:

    ```sh
    curl -X PUT http://127.0.0.1:2379/v2/keys/example/color --data-urlencode value=blue
    curl http://127.0.0.1:2379/v2/keys/example/color
    curl 'http://127.0.0.1:2379/v2/keys/example/color?wait=true'
    ```

    To follow all values in the directory `/example`, use `/v2/settings/example`. To see who changed them, use `/v2/changes/example`.
    Open a section to see its requests and try them. Start with *keys* for etcd's v2 API, or with *flat keys* for the v3 API.
    To generate a client for an application, use the smaller document at `/openapi-app.json`.

    ## Conventions

    witan serves etcd's v2 and v3 APIs over HTTP, and extends both. The note "Not in etcd" marks an extension.
    The two APIs store separate keys, so you cannot read a v2 key through `/v3`, or a v3 key through `/v2`.

    **Users.** In a cluster created with `witan init`, both APIs share one set of users. In a cluster without a cluster key, each API has its own users.
    If authentication is enabled in only one API, the users of that API also control access to the keys of the other API.
    This requires a *unified* cluster, which is the default for new clusters (see `/v2/auth/unified`). If the cluster is not unified, it rejects requests for the other API's keys.

    **The v3 API** is described in two sections. *Flat keys* covers `/v3/keys`, where you read and write plain values, and *v3* covers etcd's own calls,
    including users and leases. The remaining conventions apply to the v2 API.

    **Keys** form a tree. The key is the part of the URL path after `/v2/keys`, where `%2F` is the same as `/`. When you write a key,
    any missing parent directories are created.

    **Indexes.** Every change has an index that is higher than the index of every earlier change. These indexes appear in a node's
    `modifiedIndex` and `createdIndex`, in the `X-Etcd-Index` response header, and in the `waitIndex` parameter of a watch.

    **Parameters.** You can send the parameters of a PUT or POST in the query string or in a form body. If a parameter is in both, the form takes precedence.
    An empty `ttl` means no TTL. If a write contains a value, TTL or condition that would be ignored, the write is rejected.
    With curl, send values with `--data-urlencode`, because `-d` does not escape characters such as `&`.

    **Dry runs.** `PUT /v2/settings` and the undo routes accept `dryRun=true`. Every other write, in either API, rejects it with 400 Bad Request.

    **Locks, elections, barriers, queues and topics** are stored as keys, so the permissions for those keys apply. Send the value as the request body,
    and the options in the query string. A request with an unknown parameter fails with 400 Bad Request. Write durations as `30s` or `1m30s`.
    A client that disconnects while it waits loses its place.

    **Fencing.** When you acquire a lock, win an election or claim a job, the response contains a `check` operation. If you add that operation to a batch,
    the batch succeeds only while you still hold the lock, the leadership or the claim.

    **Request IDs.** You can add an `X-Request-Id` header to any request. The ID then appears in the response, the access log, the audit log and traces.
    If the server logs or traces a request without an ID, it generates one.

    **Polling.** If your client polls, it can send `X-Witan-Poll: true`. The audit log then summarizes its repeated reads in one line every ten minutes, with a count.

    **Errors** contain an error code, which is more specific than the HTTP status. For example, error code 401 is unrelated to the status 401 Unauthorized.

    | error code | HTTP status | meaning |
    |---|---|---|
    | 100 | 404 | The key does not exist. |
    | 101 | 412 | A condition is not met. `cause` says which one. |
    | 102 | 403 | The operation requires a key with a value, but the key is a directory. |
    | 104 | 400 | The operation requires a directory, but the key or one of its parents holds a value. |
    | 105 | 409, 412 | The key already exists. |
    | 107 | 400 | The root directory cannot be changed. |
    | 108 | 403 | The directory is not empty. |
    | 110 | 401 | The credentials are wrong, or the user lacks permission. |
    | 110 | 403 | A web page from another origin tried to make a change. |
    | 110 | 429 | There have been too many attempts with a wrong password. |
    | 201, 202, 203, 209, 210, 211, 212 | 400 | A parameter, header, form or key is invalid. `cause` says which one. |
    | 209 | 408 | The request body took too long to arrive. |
    | 209 | 410, 422 | The `Idempotency-Key` cannot be used again. |
    | 209 | 415 | The request body is compressed. |
    | 209 | 421 | The name in the `Host` header is not allowed. |
    | 209 | 501 | The gateway is read-only. |
    | 210 | 413 | The value or batch is too large. |
    | 300 | 500, 502, 503, 504, 508 | There is no quorum, or the member or gateway cannot serve the request now. Retry, or try another member. |
    | 300 | 429 | The limit on requests per second was exceeded, and the request had no effect. Retry after the time in `Retry-After`. |
    | 400 | 400 | The server cancelled the watch. |
    | 401 | 400 | The requested changes are no longer in the history. |
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
servers:
  - url: /
security:
  - {}
  - basic: []
  - token: []
tags:
  - name: keys
    description: Read, write and watch the keys of the v2 API, which form a tree.
  - name: services
    description: Register and discover service instances, which are stored as v2 keys below `/services`. You see a service only if you have permission to list its directory. Not in etcd.
  - name: locks
    description: Locks and semaphores, stored as v2 keys below `/locks`. Not in etcd.
  - name: elections
    description: Leader elections, stored as v2 keys below `/elections`. Not in etcd.
  - name: barriers
    description: A barrier makes clients wait until enough of them have arrived. Barriers are stored as v2 keys below `/barriers`. Not in etcd.
  - name: queues
    description: Work queues, stored as v2 keys below `/queues`. Each job is delivered to one worker at a time. Not in etcd.
  - name: topics
    description: Topics for publish and subscribe, stored as v2 keys below `/topics`. Each reader receives every message, in order. Not in etcd.
  - name: flat keys
    description: >-
      Read, write and watch the keys of the v3 API with plain values instead of base64. These keys are called *flat* because v3 has no
      directories. A request with unknown or contradictory parameters fails with 400 Bad Request.
  - name: members
    description: List, add, update and remove members while the cluster is running.
  - name: auth
    description: |
      Manage users and roles. While authentication is enabled, you need the `root` role to view or change them.

      In a cluster without a cluster key, these routes manage the v2 users, and the v3 API has its own users. In a cluster with a cluster
      key and shared users (both APIs use the v3 users), they manage the v3 users. To manage the v2 users in such a cluster, send the header
      `X-Witan-Auth-Table: v2`.
  - name: health
    description: Endpoints for load balancers, process supervisors and monitoring systems.
  - name: operations
    description: Statistics and backups.
  - name: documentation
    description: The OpenAPI document, and web pages where you can read it and try requests.
  - name: v3
    description: |
      These routes serve etcd's v3 API as JSON. gRPC is available on the same port. Send each call as a POST with any media type. An empty
      body is treated as `{}`. To pass gRPC metadata, use `Grpc-Metadata-NAME` headers, and to set a deadline, use `Grpc-Timeout`.

      Bytes are encoded in base64, and 64-bit numbers as strings. Responses omit fields that are zero or empty. In a request, you can also
      use unquoted numbers and camelCase field names.

      A streaming call returns one line of the form `{"result":…}` for each message. If the call fails, the last line is `{"error":…}`. You
      can send several requests in the body, even while responses are arriving. You can also open the stream as a WebSocket, with a GET
      request.

paths:
  /v2/keys/{key}:
    summary: A key
    parameters:
      - $ref: '#/components/parameters/key'
    get:
      tags: [keys]
      operationId: getKey
      summary: Read a key, list a directory, or watch for changes
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/example/color
        {"action":"get","node":{"key":"/example/color","value":"green","modifiedIndex":5,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/example/limits?raw=true'
        {"max":3}
        $ curl 'http://127.0.0.1:2379/v2/keys/example/color?atIndex=4'
        {"action":"get","node":{"key":"/example/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/example?keysOnly=true&limit=1&after=/example/color'
        {"action":"get","node":{"key":"/example","dir":true,"nodes":[{"key":"/example/limits","modifiedIndex":6,"createdIndex":6}],"modifiedIndex":4,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/example?count=true'
        {"action":"count","node":{"key":"/example","dir":true,"modifiedIndex":4,"createdIndex":4},"count":2}
        $ curl 'http://127.0.0.1:2379/v2/keys/example?wait=true&recursive=true&waitIndex=5'
        {"action":"compareAndSwap","node":{"key":"/example/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/example/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
      description: |
        If the key is a directory, the response lists its children, or all its descendants if you set `recursive`. Names that begin with `_`
        are hidden from listings.

        To watch, set `wait`, and disable your client's timeout. The server responds with the next change to the key. If you also set
        `waitIndex`, it responds with the first change at or after that index, which may already have happened. If you receive 200 OK with
        an empty body, send the request again. With `stream`, the response stays open and delivers one JSON document for each change.

        To avoid missing a change, first read the key, and then watch from the response's `X-Etcd-Index` + 1. After each event, watch from
        its `modifiedIndex` + 1. Error code 401 means that the event history no longer contains that index, so you must read the key again.

        To split a listing into pages, set `limit`, `after` or `maxBytes`. Follow the `Link` header until a response has none, even if a
        page is short or empty. All pages show the tree at the same index. If a page of a recursive listing starts inside a subdirectory, it
        repeats the enclosing directories.

        To receive server-sent events, set `wait` and send `Accept: text/event-stream`. In each event, `id` is the index, `event` is the
        action, and `data` is the usual JSON. If the event history no longer contains the requested index, you receive a single `cleared`
        event. A server that is temporarily unable to serve the stream responds with 200 OK, a `Retry-After` header and no events, because
        browsers do not reconnect after any other status.
      parameters: &readParameters
        - $ref: '#/components/parameters/recursive'
        - $ref: '#/components/parameters/sorted'
        - $ref: '#/components/parameters/quorum'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/waitIndex'
        - $ref: '#/components/parameters/stream'
        - $ref: '#/components/parameters/seen'
        - $ref: '#/components/parameters/rawValue'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/maxBytes'
        - $ref: '#/components/parameters/depth'
        - $ref: '#/components/parameters/keysOnly'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/hidden'
        - $ref: '#/components/parameters/atIndex'
        - $ref: '#/components/parameters/atTime'
        - $ref: '#/components/parameters/partial'
        - $ref: '#/components/parameters/minIndex'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/heartbeat'
        - name: maxStale
          in: query
          description: >-
            The longest time, such as `15s`, that the member may go without a quorum confirming that its data is current. After that, the
            request fails with 503 Service Unavailable, or the stream ends. 0 accepts data of any age. Without this parameter, the member's
            `--max-stale` of 15 s applies: a read then needs a quorum, and a watch ends. Not in etcd.
          schema: { type: string }
        - $ref: '#/components/parameters/knownETags'
        - $ref: '#/components/parameters/lastEventID'
      responses: &readResponses
        '200': { $ref: '#/components/responses/Read' }
        '204': { $ref: '#/components/responses/NoEvent' }
        '304': { $ref: '#/components/responses/NotModified' }
        '400': { $ref: '#/components/responses/ReadError' }
        '401': { $ref: '#/components/responses/ReadError' }
        '403': { $ref: '#/components/responses/ReadError' }
        '404': { $ref: '#/components/responses/ReadError' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        '504': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headKey
      summary: Get only the headers of the GET response
      description: A HEAD request does not support `wait`, and always reads this member's local replica.
      parameters: &headParameters
        - $ref: '#/components/parameters/recursive'
        - $ref: '#/components/parameters/sorted'
        - $ref: '#/components/parameters/seen'
        - $ref: '#/components/parameters/rawValue'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/maxBytes'
        - $ref: '#/components/parameters/depth'
        - $ref: '#/components/parameters/keysOnly'
        - $ref: '#/components/parameters/count'
        - $ref: '#/components/parameters/hidden'
        - $ref: '#/components/parameters/atIndex'
        - $ref: '#/components/parameters/atTime'
        - $ref: '#/components/parameters/partial'
        - $ref: '#/components/parameters/minIndex'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/knownETags'
      responses: &headResponses
        '200': { $ref: '#/components/responses/Headers' }
        '304': { $ref: '#/components/responses/Headers' }
        '400': { $ref: '#/components/responses/Headers' }
        '401': { $ref: '#/components/responses/Headers' }
        '403': { $ref: '#/components/responses/Headers' }
        '404': { $ref: '#/components/responses/Headers' }
        '500': { $ref: '#/components/responses/Headers' }
        '503': { $ref: '#/components/responses/Headers' }
        '504': { $ref: '#/components/responses/Headers' }
        default: { $ref: '#/components/responses/OtherHeaders' }
    put:
      tags: [keys]
      operationId: setKey
      summary: Write a key, with an optional condition
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/example/color -XPUT -d value=blue
        {"action":"set","node":{"key":"/example/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl http://127.0.0.1:2379/v2/keys/example/color -XPUT -d value=green -d prevValue=blue
        {"action":"compareAndSwap","node":{"key":"/example/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/example/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl http://127.0.0.1:2379/v2/keys/example/color -XPUT -d value=red -d prevExist=false
        {"errorCode":105,"message":"Key already exists","cause":"/example/color","index":5}
        $ curl 'http://127.0.0.1:2379/v2/keys/example/limits?raw=true' -XPUT --data-binary '{"max":3}'
        {"action":"set","node":{"key":"/example/limits","value":"{\"max\":3}","modifiedIndex":6,"createdIndex":6}}
        $ curl http://127.0.0.1:2379/v2/keys/example-session -XPUT -d value=me -d ttl=3600
        {"action":"set","node":{"key":"/example-session","value":"me","expiration":"…","ttl":3600,"modifiedIndex":7,"createdIndex":7}}
      description: |
        By default, the write replaces any existing value. Set `prevExist=false` to write only if the key does not exist, or
        `prevExist=true` to write only if it does. `prevIndex` and `prevValue` turn the write into a compare-and-swap, which is the basis of
        locks and elections. To renew a TTL without changing the value or notifying watchers, send `refresh=true` with `ttl`.
      parameters: &changeParameters
        - $ref: '#/components/parameters/value'
        - $ref: '#/components/parameters/ttl'
        - $ref: '#/components/parameters/dir'
        - $ref: '#/components/parameters/refresh'
        - $ref: '#/components/parameters/prevExist'
        - $ref: '#/components/parameters/prevIndex'
        - $ref: '#/components/parameters/prevValue'
        - $ref: '#/components/parameters/noValueOnSuccess'
        - $ref: '#/components/parameters/seen'
        - $ref: '#/components/parameters/rawBody'
        - $ref: '#/components/parameters/writeEncoding'
        - $ref: '#/components/parameters/ifMatch'
        - $ref: '#/components/parameters/ifAbsent'
      requestBody: { $ref: '#/components/requestBodies/Change' }
      responses: &writeResponses
        '200': { $ref: '#/components/responses/Changed' }
        '201': { $ref: '#/components/responses/Changed' }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '403': { $ref: '#/components/responses/Error' }
        '404': { $ref: '#/components/responses/Error' }
        '408': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/Error' }
        '413': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    post:
      tags: [keys]
      operationId: createInOrder
      summary: Create an in-order key in a directory
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/example-jobs -d value=first
        {"action":"create","node":{"key":"/example-jobs/00000000000000000008","value":"first","modifiedIndex":8,"createdIndex":8}}
      description: The server generates a name that sorts after all names it generated earlier, which is useful for queues. If the directory does not exist, it is created.
      parameters: &createParameters
        - $ref: '#/components/parameters/value'
        - $ref: '#/components/parameters/ttl'
        - $ref: '#/components/parameters/dir'
        - $ref: '#/components/parameters/noValueOnSuccess'
        - $ref: '#/components/parameters/seen'
        - $ref: '#/components/parameters/rawBody'
        - $ref: '#/components/parameters/writeEncoding'
      requestBody: { $ref: '#/components/requestBodies/Creation' }
      responses: *writeResponses
    delete:
      tags: [keys]
      operationId: deleteKey
      summary: Delete a key or a directory
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/keys/example-jobs?dir=true' -XDELETE
        {"errorCode":108,"message":"Directory not empty","cause":"/example-jobs","index":8}
        $ curl 'http://127.0.0.1:2379/v2/keys/example-jobs?recursive=true' -XDELETE
        {"action":"delete","node":{"key":"/example-jobs","dir":true,"modifiedIndex":9,"createdIndex":8},"prevNode":{"key":"/example-jobs","dir":true,"modifiedIndex":8,"createdIndex":8}}
      description: To delete an empty directory, set `dir=true`. To delete a directory and its contents, set `recursive=true`.
      parameters:
        - $ref: '#/components/parameters/recursive'
        - $ref: '#/components/parameters/dir'
        - $ref: '#/components/parameters/prevIndex'
        - $ref: '#/components/parameters/prevValue'
        - $ref: '#/components/parameters/seen'
        - $ref: '#/components/parameters/writeEncoding'
        - $ref: '#/components/parameters/ifMatch'
      responses: *writeResponses

  /v2/keys:
    summary: The root of the tree
    get:
      tags: [keys]
      operationId: getRoot
      summary: List or watch the whole tree
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/keys?count=true'
        {"action":"count","node":{"dir":true},"count":2}
      description: This works like `GET /v2/keys/{key}`, applied to the root directory.
      parameters: *readParameters
      responses: *readResponses
    head:
      tags: [keys]
      operationId: headRoot
      summary: Get the headers for a listing of the root
      parameters: *headParameters
      responses: *headResponses
    post:
      tags: [keys]
      operationId: createInOrderInRoot
      summary: Create an in-order key in the root
      parameters: *createParameters
      requestBody: { $ref: '#/components/requestBodies/Creation' }
      responses: *writeResponses
    put:
      tags: [keys]
      operationId: putRoot
      summary: Always fails, because the root directory cannot be changed
      requestBody: { $ref: '#/components/requestBodies/Change' }
      responses: &rootResponses
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '403': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      tags: [keys]
      operationId: deleteRoot
      summary: Always fails, because the root directory cannot be deleted
      responses: *rootResponses

  /v2/events:
    get:
      tags: [keys]
      operationId: getEvents
      summary: Read many changes below a prefix in one request
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/events?prefix=/example-jobs&since=4'
        {"index":9,"events":[{"action":"create","node":{"key":"/example-jobs/00000000000000000008","value":"first","modifiedIndex":8,"createdIndex":8}},{"action":"delete","node":{"key":"/example-jobs","dir":true,"modifiedIndex":9,"createdIndex":8},"prevNode":{"key":"/example-jobs","dir":true,"modifiedIndex":8,"createdIndex":8}}]}
      description: |
        The response contains the same events as a recursive watch on `prefix`, in order. To continue without gaps or duplicates, set
        `since` to the response's `index` + 1. `index` advances even if nothing changes below the prefix. Not in etcd.

        If you set `wait`, the server responds at the first change, or after `timeout`. Error code 401 means that the event history no
        longer reaches back to `since`.
      parameters: &eventsParameters
        - name: since
          in: query
          description: The first index to return. If you omit it, only future changes are returned.
          schema: { type: integer, format: int64, minimum: 0 }
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/maxBytes'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/hidden'
        - $ref: '#/components/parameters/minIndex'
        - name: maxStale
          in: query
          description: >-
            The longest time, such as `15s`, that the member may go without a quorum confirming that its data is current. After that, the
            request fails with 503 Service Unavailable, or the stream ends. 0 accepts data of any age. Without this parameter, the member's
            `--max-stale` of 15 s applies: a read then needs a quorum, and a watch ends. Not in etcd.
          schema: { type: string }
        - name: waitIndex
          in: query
          description: An alternative to `since`, used if `since` is not set. 0 selects only future changes.
          schema: { type: integer, format: int64, minimum: 0 }
      responses:
        '200':
          description: The changes.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/EventPage' }
              example: { index: 4, events: [{ action: set, node: { key: /message, value: Hello world, modifiedIndex: 4, createdIndex: 4 } }] }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        '504': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headEvents
      summary: Get the headers for a page of changes
      description: A HEAD request does not support `wait`.
      parameters: *eventsParameters
      responses: *headResponses

  /v2/settings/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: The directory, without its leading slash.
        schema: { type: string, maxLength: 32768 }
        example: example
    get:
      tags: [keys]
      operationId: getSettings
      summary: Read all values below a directory, or wait until they change
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/settings/example
        {"view":"…","index":9,"exists":true,"values":{"color":"green"…}}
      description: |
        This is a quorum read, and it never shows a partly applied batch. If the member is cut off from the cluster or is shutting down, the
        request fails with 503 Service Unavailable. Not in etcd.

        The directory can contain up to 10,000 keys and subdirectories, and up to 2 MiB of names and values. Above either limit, the request
        fails with 413 Content Too Large. If the key is not a directory, the request fails with error code 104. If the v2 keys are split
        across several Raft groups, a request for `/` fails with error code 209.
      parameters:
        - name: wait
          in: query
          description: Wait until the values differ from those that `view` identifies. After `timeout`, the server returns the unchanged values.
          schema: { type: boolean }
        - name: view
          in: query
          description: The `view` from your previous response. If it is missing or does not match the current values, the server responds immediately.
          schema: { type: string }
        - name: timeout
          in: query
          description: The maximum time to wait, such as `30s`. Ten minutes is both the default and the upper limit.
          schema: { type: string }
        - name: maxStale
          in: query
          description: Allow a read from the member's local replica, provided that a quorum confirmed it as current within this time, such as `5m`. With 0, the read needs a quorum, as it does by default.
          schema: { type: string }
        - name: hidden
          in: query
          description: Include the names that begin with `_`.
          schema: { type: boolean }
      responses:
        '200':
          description: The whole directory.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Settings' }
              example: { view: 9f2c41d07be35a68c1d4e0f7a2b86c53, index: 812, exists: true, values: { db/host: db1, db/port: '5432' } }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '413': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      tags: [keys]
      operationId: putSettings
      summary: Write a JSON document to a directory, as one atomic change
      x-curl: |
        $ curl -X PUT 'http://127.0.0.1:2379/v2/settings/example?dryRun=true' -H 'Content-Type: application/json' -d '{"color":"green","db":{"pool":9}}'
        {"dryRun":true,"index":0,"view":"…","changes":[{"key":"/example/db/pool","action":"add","new":{"value":"9"}}]}
      description: |
        Names the keys as `witanctl load --plain` does. Objects and lists become directories, numbers and booleans become text, and `null` becomes
        an empty value. A name can be a path such as `db/host`, so you can send back the `values` of a GET. A name that contains `//` is
        refused. A slash at either end of a name is dropped, and the name is listed in `renamed`. Not in etcd.

        A list replaces the stored items, even if it is empty and `prune` is not set. The items are the children named 0, 1, 2 and so on, with
        everything below them. Names such as `admins[0]`, with which Spring writes lists, form a list too.

        Unchanged values are not written, and keep their TTL. A key that is written has no TTL. You need permission to read the whole directory,
        and to write the keys that change. The directory cannot be `/`.

        The change must fit into one batch of 1,000 operations and `--max-batch-bytes`. Below cluster version 6, unchanged keys count too.
        Otherwise the request fails with 413 Content Too Large, and you can use `witanctl load`.

        The request fails with 409 Conflict if a key would become a directory or the reverse, unless you set `prune` or it is in a list, and if other clients keep
        rewriting its keys. Malformed JSON, duplicate names, keys of more than 128 levels and unknown parameters fail with 400 Bad Request.
      parameters:
        - name: dryRun
          in: query
          description: Return the differences, and change nothing. It checks the same permissions and limits as the write.
          schema: { type: boolean }
          example: true
        - name: view
          in: query
          description: >-
            Fail with 412 Precondition Failed unless the directory still has this `view`. Of two simultaneous requests with the same `view`, only one
            changes the directory. Below cluster version 6, both can succeed if one of them only adds keys.
          schema: { type: string, minLength: 1 }
        - name: prune
          in: query
          description: Also delete the keys that the document lacks. Keys that a GET omits from `values` stay, and so do those of locks and elections that are in use.
          schema: { type: boolean }
        - name: hidden
          in: query
          description: Make `view` and `prune` include the names that begin with `_`. Without it, the document still overwrites such a key if it names it.
          schema: { type: boolean }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, additionalProperties: true }
            example: { db: { host: db2, pool: 9 } }
      responses:
        '200':
          description: What was changed, or in a dry run what would be changed.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/SettingsResult' }
              example:
                dryRun: false
                index: 813
                view: 5d1c07be35a68c1d4e0f7a2b86c539f2
                changes: [{ key: /example/db/host, action: change, old: { value: db1 }, new: { value: db2 } }]
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '409': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/Error' }
        '413': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headSettings
      summary: Get the headers for a directory's settings
      parameters:
        - name: maxStale
          in: query
          description: Allow a read from the member's local replica, provided that a quorum confirmed it as current within this time, such as `5m`. With 0, the read needs a quorum, as it does by default.
          schema: { type: string }
        - name: hidden
          in: query
          description: Include the names that begin with `_`.
          schema: { type: boolean }
      responses:
        '200': { $ref: '#/components/responses/Headers' }
        '400': { $ref: '#/components/responses/Headers' }
        '401': { $ref: '#/components/responses/Headers' }
        '413': { $ref: '#/components/responses/Headers' }
        '503': { $ref: '#/components/responses/Headers' }
        default: { $ref: '#/components/responses/OtherHeaders' }

  /v2/search:
    get:
      tags: [keys]
      operationId: search
      summary: Search keys and values for text
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/search?q=green&in=value'
        {"action":"search","index":9,"nodes":[{"key":"/example/color","value":"green","modifiedIndex":5,"createdIndex":4}]}
      description: |
        The server scans the directory `prefix` in path order. Each request scans at most about 100,000 nodes or 32 MiB, and returns the
        matches in that part. Follow the `Link` header until a response has none, even if a page is short or empty. Not in etcd.
      parameters: &searchParameters
        - name: q
          in: query
          required: true
          description: The text to find.
          schema: { type: string, minLength: 1, maxLength: 1024 }
          example: world
        - name: in
          in: query
          description: Where to search.
          schema: { type: string, enum: [key, value, both], default: both }
        - name: match
          in: query
          description: With `glob`, the pattern must match the whole key. `*` matches any text, including slashes, and `?` matches one character.
          schema: { type: string, enum: [substring, glob], default: substring }
        - name: case
          in: query
          description: Whether the search is case-sensitive.
          schema: { type: string, enum: [exact, ignore], default: exact }
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/maxBytes'
        - $ref: '#/components/parameters/depth'
        - $ref: '#/components/parameters/keysOnly'
        - $ref: '#/components/parameters/hidden'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
        - name: maxStale
          in: query
          description: Fail with 503 Service Unavailable unless a quorum confirmed the member's data as current within this time, such as `15s`. 0 accepts data of any age. Without this parameter, a read needs a quorum once the data is older than the member's `--max-stale` of 15 s.
          schema: { type: string }
        - $ref: '#/components/parameters/atIndex'
        - $ref: '#/components/parameters/atTime'
        - $ref: '#/components/parameters/partial'
        - $ref: '#/components/parameters/minIndex'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/seen'
      responses:
        '200':
          description: The nodes that match.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
            Link: { $ref: '#/components/headers/Link' }
            X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
            X-Witan-Unknown: { $ref: '#/components/headers/X-Witan-Unknown' }
            X-Witan-Unknown-Causes: { $ref: '#/components/headers/X-Witan-Unknown-Causes' }
            X-Witan-After: { $ref: '#/components/headers/X-Witan-After' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/SearchPage' }
              example: { action: search, index: 4, nodes: [{ key: /message, value: Hello world, modifiedIndex: 4, createdIndex: 4 }] }
        '400': { $ref: '#/components/responses/ReadError' }
        '401': { $ref: '#/components/responses/ReadError' }
        '404': { $ref: '#/components/responses/ReadError' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        '504': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headSearch
      summary: Get the headers for a search
      parameters: *searchParameters
      responses: *headResponses

  /v2/services:
    get:
      tags: [services]
      operationId: listServices
      summary: List the services and their instances
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/services/example-web/a -XPUT -d 'value={"address":"10.0.0.5:8080","weight":3,"tags":["canary"]}'
        {"action":"set","node":{"key":"/services/example-web/a",…}}
        $ curl http://127.0.0.1:2379/v2/services
        {"index":…,"view":"…","services":[{"name":"example-web","instances":[{"id":"a","address":"10.0.0.5:8080","host":"10.0.0.5","port":8080,"weight":3,"tags":["canary"],"meta":{},"api":"v2"}]}],"skipped":[],"apis":["v2","v3"]}
      description: |
        Each instance is stored in the key `/services/NAME/ID`. The value is either an address, or a JSON object with `address`, `weight`,
        `tags` and `meta`. A unified cluster (see `/v2/auth/unified`) also lists instances that are stored in v3 keys, including those in
        the JSON format of etcd's `naming/endpoints` package. If you do not have permission to list any service, the request fails with 401
        Unauthorized.

        If you set `wait`, the server responds when a service or your permissions change, when `timeout` passes, or when the member shuts
        down. It returns the whole list unless you set `partial`. To avoid missing a change, send the response's `view` with your next
        request.
      parameters: &servicesParameters
        - name: tag
          in: query
          description: Return only instances that have all of these tags. The comparison is case-insensitive.
          schema: { type: array, maxItems: 32, items: { type: string } }
        - name: down
          in: query
          description: Also return the instances that are down, under `down`, and the drained hosts, under `drains`. Prometheus's format ignores this.
          schema: { type: boolean }
        - name: format
          in: query
          description: "`prometheus` selects the format of Prometheus's HTTP service discovery."
          schema: { type: string, enum: [json, prometheus], default: json }
        - name: maxStale
          in: query
          description: Fail with 503 Service Unavailable unless a quorum confirmed the member's data as current within this time, such as `30s`. The default is `15s`, and 0 accepts data of any age. A wait fails as soon as the data is older.
          schema: { type: string }
        - $ref: '#/components/parameters/quorum'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/waitIndex'
        - name: view
          in: query
          description: >-
            When you set `wait`, pass the `view` from your previous response. If your permissions or the instances have changed since then, the server
            responds immediately. It also does so for an empty `view` without `waitIndex`. If you set `waitIndex`, it overrides the index in the `view`.
          schema: { type: string }
        - name: timeout
          in: query
          description: How long to wait, as `30s`, `1m30s` or a number of seconds.
          schema: { type: string }
        - name: partial
          in: query
          description: >-
            Allow the server to return only the services that have changed, in which case it sets `partial` in the response. This applies to
            the JSON list of all services, and requires `wait`, `waitIndex` and `view`.
          schema: { type: boolean }
      responses:
        '200':
          description: The services, or their scrape targets if you set `format=prometheus`.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
          content:
            application/json:
              schema:
                oneOf: [{ $ref: '#/components/schemas/ServiceList' }, { $ref: '#/components/schemas/TargetGroups' }]
              example:
                index: 5
                view: 1x9k2c
                services: [{ name: web, instances: [{ id: a, address: '10.0.0.5:8080', host: 10.0.0.5, port: 8080, weight: 3, tags: [canary], meta: { zone: eu }, ttl: 12 }] }]
                skipped: [{ key: /services/web/b, reason: the weight 300 is not from 0 to 255 }]
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [services]
      operationId: headServices
      summary: Get the headers for the list of services
      description: A HEAD request does not support `wait`.
      parameters: *servicesParameters
      responses: *headResponses

  /v2/services/{name}:
    parameters:
      - &serviceName
        name: name
        in: path
        required: true
        description: The name of the service.
        schema: { type: string }
        example: example-web
    get:
      tags: [services]
      operationId: getService
      summary: List the instances of one service
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/services/example-web?tag=canary'
        {"index":…,"view":"…","name":"example-web","instances":[{"id":"a","address":"10.0.0.5:8080","host":"10.0.0.5","port":8080,"weight":3,"tags":["canary"],"meta":{},"api":"v2"}],"skipped":[],"apis":["v2","v3"]}
        $ curl 'http://127.0.0.1:2379/v2/services/db?format=prometheus'
        []
      description: The parameters are the same as for `/v2/services`. If the service does not exist, the list is empty.
      parameters: *servicesParameters
      responses:
        '200':
          description: The instances, or their scrape targets if you set `format=prometheus`.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
          content:
            application/json:
              schema:
                oneOf: [{ $ref: '#/components/schemas/ServiceInstances' }, { $ref: '#/components/schemas/TargetGroups' }]
              example: { index: 4, view: 1x9k2c, name: web, instances: [{ id: a, address: '10.0.0.5:8080', host: 10.0.0.5, port: 8080, weight: 3, tags: [canary], meta: { zone: eu }, ttl: 12 }], skipped: [] }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [services]
      operationId: headService
      summary: Get the headers for one service
      description: A HEAD request does not support `wait`.
      parameters: *servicesParameters
      responses: *headResponses

  # The parameters in the following paths are no components, because those would become types of the Go client.
  /v2/services/{name}/{id}:
    parameters:
      - *serviceName
      - { name: id, in: path, required: true, description: 'The ID of the instance, which you choose.', schema: { type: string }, example: a }
    put:
      tags: [services]
      operationId: registerInstance
      summary: Register an instance, or renew it
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/services/example-web/b?ttl=600' -XPUT -d 10.0.0.6:8080
        {"id":"b","address":"10.0.0.6:8080","host":"10.0.0.6","port":8080,"weight":1,…,"key":"/services/example-web/b"}
      description: |
        To stay registered, repeat the request before `ttl` expires. If the instance has already expired, the same request registers it
        again. A renewal updates only the fields in the request body. It never changes the weight, so a drained instance (weight 0) stays
        drained. It also returns drained after it has expired or was down, unless it has deregistered. Any instance on a drained host gets
        weight 0.
      parameters:
        - name: ttl
          in: query
          description: How long the instance stays registered without a renewal, as a duration or in seconds. The default is 15 seconds, but a permanent instance stays permanent.
          schema: { type: string }
          example: '60'
      requestBody:
        description: Send the address, or a JSON object with the address and attributes. The media type is ignored.
        content:
          application/json: { schema: { $ref: '#/components/schemas/InstanceFields' } }
          text/plain: { schema: { type: string }, example: '10.0.0.5:8080' }
      responses:
        '200': &instanceResponse
          description: The instance.
          headers: &indexHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
          content: &instanceContent
            application/json:
              schema: { $ref: '#/components/schemas/Instance' }
              example: { id: a, address: '10.0.0.5:8080', host: 10.0.0.5, port: 8080, weight: 3, tags: [canary], meta: { zone: eu }, ttl: 60, key: /services/web/a }
        '201':
          description: The instance was created.
          headers: &heldHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: 'The URL of the new resource. Send a PUT to renew it, or a DELETE to release it. Resolve this URL relative to the request URL.', schema: { type: string } }
          content: *instanceContent
        '409': { $ref: '#/components/responses/InstanceInV3' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    patch:
      tags: [services]
      operationId: updateInstance
      summary: Drain an instance, or change its attributes
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/example-web/b -XPATCH -d '{"weight":0}'
        {"id":"b","address":"10.0.0.6:8080","host":"10.0.0.6","port":8080,"weight":0,…}
      description: >-
        The instance keeps its TTL. An instance that is down gets a new weight when it returns, and one on a drained host when that drain ends.
      requestBody:
        required: true
        description: Send a JSON merge patch, in which `null` resets a field or removes an entry from `meta`. The media type is ignored.
        content:
          application/json: { schema: { $ref: '#/components/schemas/InstanceFields' }, example: { weight: 0 } }
      responses: &instanceWriteResponses
        '200': *instanceResponse
        '404': { $ref: '#/components/responses/Error' }
        '409': { $ref: '#/components/responses/InstanceInV3' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [services]
      operationId: getInstance
      summary: Show one instance
      responses:
        '200': *instanceResponse
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [services], operationId: headInstance, summary: Get the headers for one instance, responses: *headResponses }
    delete:
      tags: [services]
      operationId: deregisterInstance
      summary: Remove an instance
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/example-web/b -XDELETE
        {"id":"b",…}
      description: This also removes an instance that is down. Its weight is forgotten, unless an operator has set it and its host is drained.
      responses: *instanceWriteResponses

  /v2/services/{name}/{id}/down:
    parameters:
      - *serviceName
      - { name: id, in: path, required: true, description: The ID of the instance., schema: { type: string }, example: c }
    put:
      tags: [services]
      operationId: markInstanceDown
      summary: Mark an instance as down
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/example-web/c/down -XPUT -d '{"address":"10.0.0.7:8080","reason":"HTTP status 503"}'
        {"id":"c","address":"10.0.0.7:8080",…,"down":{"reason":"HTTP status 503","since":"…"}}
      description: |
        The instance leaves all lists, and is shown only with `down=true`. Its record ends when it registers again, when you delete it, or
        after a day. To keep the record for longer, repeat the request hourly, which does not change `since`. A service keeps its newest
        100 records.
      requestBody:
        required: true
        description: Send the reason, and any fields of a registration. The instance need not have been registered. The media type is ignored.
        content:
          application/json: { schema: { $ref: '#/components/schemas/DownReport' } }
      responses:
        '200': *instanceResponse
        '409': { $ref: '#/components/responses/InstanceInV3' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [services]
      operationId: removeDownInstance
      summary: Remove an instance only if it is down
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/example-web/c/down -XDELETE
        {"id":"c",…}
      description: If the instance has registered again, the request fails with 409 Conflict and error code 101, and nothing is changed.
      responses:
        '200': *instanceResponse
        '404': { $ref: '#/components/responses/Error' }
        '409': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /v2/drains/{host}:
    parameters:
      - name: host
        in: path
        required: true
        description: The host, as it is in the instances' addresses, without a port or brackets. It is compared as text.
        schema: { type: string }
        example: host.example
    put:
      tags: [services]
      operationId: drainHost
      summary: Drain all instances on a host
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/drains/host.example -XPUT -d '{"reason":"new kernel","force":true}'
        {"host":"host.example","reason":"new kernel","user":"","since":"…","instances":[]}
      description: |
        Every v2 instance on the host gets weight 0, including those that are down or register later, until you end the drain. You need
        write access to `/services/*`. `GET /v2/services?down=true` lists the drains.

        Without `force`, the request fails with 404 Not Found if no instance has that host, and with 409 Conflict and error code 101 if
        a service would have no serving instance left. In both cases nothing is changed. If v3 instances serve on the host, the others
        are drained, and the request fails with 409 Conflict and error code 105.
      requestBody:
        description: The media type is ignored.
        content:
          application/json: { schema: { $ref: '#/components/schemas/DrainRequest' } }
      responses:
        '200': &drainResponse
          description: The drain, and those of its instances that you may read.
          headers: *indexHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/DrainResult' }
              example: { host: 10.0.0.5, reason: new kernel, user: alice, since: '2026-12-29T14:02:00Z', instances: [{ service: web, id: a, address: '10.0.0.5:8080', weight: 3, down: false }] }
        '404': { $ref: '#/components/responses/Error' }
        '409': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    get:
      tags: [services]
      operationId: getHost
      summary: Show a host's drain and instances
      description: >-
        Use this to see what a drain, or its end, would affect. If you may read only some services, you see a drain only if one of them
        has an instance on the host, and its `reason` and `user` are empty.
      responses:
        '200':
          description: The drain, if the host has one, and those of its v2 instances that you may read.
          headers: *indexHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/HostState' }
              example: { host: 10.0.0.5, instances: [{ service: web, id: a, address: '10.0.0.5:8080', weight: 3, down: false }] }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [services], operationId: headHost, summary: Get the headers for a host, responses: *headResponses }
    delete:
      tags: [services]
      operationId: undrainHost
      summary: End the drain of a host
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/drains/host.example -XDELETE
        {"host":"host.example","reason":"new kernel",…}
      description: The instances get back the weights that they would have without the drain.
      responses:
        '200': *drainResponse
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/locks/{name}:
    parameters:
      - &useName
        name: name
        in: path
        required: true
        description: The name of the lock, election, queue or topic. It can be up to 255 bytes of text, and must not contain a slash or begin with `_`.
        schema: { type: string }
        example: example-nightly
    post:
      tags: [locks]
      operationId: acquireLock
      summary: Acquire a lock
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/locks/example-nightly?ttl=600&wait=true' -d host-a
        {"id":"…","ttl":600,"token":…,"key":"/locks/example-nightly/…","check":{…},"value":"host-a"}
        $ curl http://127.0.0.1:2379/v2/locks/example-nightly -d host-b
        {"holders":[{"id":"…",…,"value":"host-a"}],"message":"the lock is held by somebody else"}
      description: >-
        Waiting clients acquire the lock in the order in which they arrived. Use the request body to describe the holder, for example with
        its host name. Renew the lock before `ttl` expires.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - name: limit
          in: query
          description: How many clients can hold the lock at the same time. The default is 1.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201': { $ref: '#/components/responses/Acquired' }
        '409':
          description: The lock is held by someone else. If you set `wait`, it did not become available within `timeout`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/LockConflict' } } }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [locks]
      operationId: getLock
      summary: Show who holds a lock and who is waiting for it
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/locks/example-nightly
        {"name":"example-nightly","holderCount":1,"waiterCount":0,"holders":[{"id":"…",…,"value":"host-a"}],"waiters":[]}
      parameters: &lockParameters
        - name: limit
          in: query
          description: The maximum number of entries in each of the lists `holders` and `waiters`. The default is 100.
          schema: { type: integer, minimum: 1, maximum: 10000 }
      responses:
        '200':
          description: The state of the lock. If the lock is unused, the list of holders is empty.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Lock' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [locks], operationId: headLock, summary: Get the headers for a lock, parameters: *lockParameters, responses: *headResponses }

  /v2/locks/{name}/{id}:
    parameters: &holderPath
      - *useName
      - name: id
        in: path
        required: true
        description: The `id` of the holder or the leader.
        schema: { type: string }
        example: 5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s
    get:
      tags: [locks]
      operationId: getLockHolder
      summary: Show the remaining TTL of a holder or waiter
      responses: &holderResponses
        '200':
          description: The holder, waiter or candidate with this ID.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [locks], operationId: headLockHolder, summary: Get the headers for a holder, responses: *headResponses }
    put:
      tags: [locks]
      operationId: renewLock
      summary: Renew a lock
      description: If the request fails with 404 Not Found, you have lost the lock and must stop the work that it protects.
      parameters: &renewParameters
        - name: ttl
          in: query
          description: The new TTL, counted from now, as a duration or in seconds. The default is the `ttl` with which you acquired the lock, leadership or claim.
          schema: { type: string }
      responses: &renewResponses
        '200':
          description: The TTL was renewed.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [locks]
      operationId: releaseLock
      summary: Release a lock
      description: To force the release of another client's lock, pass that holder's `id`.
      responses: &releaseResponses
        '200':
          description: The lock or leadership was released, and passes to the next waiting client.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Receipt' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/locks:
    get:
      tags: [locks]
      operationId: listLocks
      summary: List the locks that are held
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/locks
        {"locks":[{"name":"example-nightly","holderCount":1,"waiterCount":0}]}
      parameters: &namesParameters
        - $ref: '#/components/parameters/nameFilter'
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
      responses:
        '200':
          description: A page of locks.
          headers: &pageHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Link: { $ref: '#/components/headers/Link' }
            X-Witan-After: { $ref: '#/components/headers/X-Witan-After' }
          content: { application/json: { schema: { $ref: '#/components/schemas/LockPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [locks], operationId: headLocks, summary: Get the headers for the list of locks, parameters: *namesParameters, responses: *headResponses }

  /v2/elections/{name}:
    parameters: [*useName]
    post:
      tags: [elections]
      operationId: campaign
      summary: Become the leader
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/elections/example-scheduler?ttl=600&wait=true' -d 10.0.0.5:8080
        {"id":"…","ttl":600,"token":…,"key":"/elections/example-scheduler/…","check":{…},"value":"10.0.0.5:8080"}
      description: >-
        Candidates become the leader in the order in which they arrived. The request body is the value that the leader publishes, such as
        its address. Renew your leadership before `ttl` expires.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201': { $ref: '#/components/responses/Acquired' }
        '409':
          description: Another candidate is the leader. If you set `wait`, you did not become the leader within `timeout`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/ElectionConflict' } } }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [elections]
      operationId: getElection
      summary: Show the leader, or wait for the leader to change
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/elections/example-scheduler
        {"name":"example-scheduler","leader":{"id":"…",…,"value":"10.0.0.5:8080"},"candidates":1}
      description: |
        If you set `wait`, the server responds when the leader's token differs from `token`, or after `timeout`.

        To receive server-sent events, send an `Accept` header that includes `text/event-stream` but not JSON. The first event shows the
        current state of the election, and another event follows for each new leader.
      parameters: &electionParameters
        - $ref: '#/components/parameters/waitForTurn'
        - name: token
          in: query
          description: When you set `wait`, pass the token of the last leader that you saw, or 0 if there was none. The default is the current leader's token.
          schema: { type: integer, format: int64, minimum: 0 }
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/resumeIndex'
        - $ref: '#/components/parameters/resumeID'
      responses:
        '200':
          description: The election.
          headers: &streamHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Retry-After: { description: Present if the server is temporarily unable to serve the stream. The response then contains no events., schema: { type: integer } }
          content:
            application/json: { schema: { $ref: '#/components/schemas/Election' } }
            text/event-stream:
              schema: { type: string }
              example: "id: 00000000000000000012\ndata: {\"name\":\"scheduler\",\"leader\":null,\"candidates\":0}\n\n"
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [elections], operationId: headElection, summary: Get the headers for an election, parameters: *electionParameters, responses: *headResponses }

  /v2/elections/{name}/{id}:
    parameters: *holderPath
    get: { tags: [elections], operationId: getCandidate, summary: Show the remaining TTL of a candidate, responses: *holderResponses }
    head: { tags: [elections], operationId: headCandidate, summary: Get the headers for a candidate, responses: *headResponses }
    put:
      tags: [elections]
      operationId: renewLeadership
      summary: Renew your leadership
      description: If the request fails with 404 Not Found, you have lost the leadership and must stop acting as the leader.
      parameters: *renewParameters
      responses: *renewResponses
    delete:
      tags: [elections]
      operationId: resign
      summary: Resign from an election
      responses: *releaseResponses

  /v2/elections:
    get:
      tags: [elections]
      operationId: listElections
      summary: List the elections that have a leader
      parameters: *namesParameters
      responses:
        '200':
          description: A page of elections.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/ElectionPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [elections], operationId: headElections, summary: Get the headers for the list of elections, parameters: *namesParameters, responses: *headResponses }

  /v2/barriers/{barrier}:
    parameters: # not "name": some clients have one set of arguments, and would send it as the waiter's name too
      - { name: barrier, in: path, required: true, description: 'The name of the barrier. It can be up to 255 bytes of text, and must not contain a slash or begin with `_`.', schema: { type: string }, example: example }
    post:
      tags: [barriers]
      operationId: awaitBarrier
      summary: Wait at a barrier for the other participants
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/barriers/example-start?count=2&name=a&expect=a&expect=b&timeout=0' -XPOST
        {"count":2,"left":[],"message":"1 of 2 are at the barrier","missing":["b"],"present":["a"]}
      description: The barrier opens when `count` requests are waiting at the same time. Those requests return, and the barrier closes again for the next round.
      parameters:
        - name: count
          in: query
          required: true
          description: The number of participants that must be waiting at the same time.
          schema: { type: integer, minimum: 1, maximum: 1000 }
          example: 3
        - name: name
          in: query
          description: The name of this participant. Participants with the same name count as one.
          schema: { type: string }
        - name: expect
          in: query
          description: Count only the participants with these names.
          schema: { type: array, items: { type: string } }
        - name: ttl
          in: query
          description: How long a participant is still counted if the member that serves its request fails. The default is 15 seconds.
          schema: { type: string }
        - { name: wait, in: query, description: The request waits unless you set this to `false`., schema: { type: boolean } }
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: All participants have arrived.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/BarrierPassed' } } }
        '409':
          description: Too few participants arrived within `timeout`. You are no longer counted as waiting.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/BarrierConflict' } } }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/jobs:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: addJob
      summary: Add a job
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/queues/example-mail/jobs -d 'welcome ada'
        {"id":"…"}
        $ curl 'http://127.0.0.1:2379/v2/queues/example-mail/jobs?delay=24h' -d 'remind ada'
        {"id":"…"}
      parameters: &addParameters
        - name: delay
          in: query
          description: How long to delay the job before workers can claim it, as a duration or in seconds.
          schema: { type: string }
        - name: maxDepth
          in: query
          description: >-
            The maximum total of ready, claimed and delayed jobs. If the request would exceed it, nothing is added and the request fails
            with 409 Conflict. Jobs that are being added through other members at the same moment are not counted.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201':
          description: The job is in the queue.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: 'The URL of the job. Send a GET to read the job, or a DELETE to cancel it.', schema: { type: string } }
          content: { application/json: { schema: { $ref: '#/components/schemas/Receipt' } } }
        '409': { $ref: '#/components/responses/Error' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [queues]
      operationId: listJobs
      summary: List the jobs
      description: Ready and claimed jobs are listed first, followed by delayed jobs and then failed jobs. A page ends early if its values reach 4 MiB.
      parameters: &jobsParameters
        - name: ready
          in: query
          description: List only the oldest jobs that are ready, which the next claims would get. The response has no further page, so `after` is rejected.
          schema: { type: boolean, default: false }
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
      responses:
        '200':
          description: A page of jobs.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headJobs, summary: Get the headers for the list of jobs, parameters: *jobsParameters, responses: *headResponses }

  /v2/queues/{name}/jobs/{id}:
    parameters:
      - *useName
      - name: id
        in: path
        required: true
        description: The `id` of the job.
        schema: { type: string }
        example: '00000000000000000012'
    get:
      tags: [queues]
      operationId: getJob
      summary: Show a job
      responses:
        '200':
          description: The job.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Job' } } }
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headJob, summary: Get the headers for a job, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: cancelJob
      summary: Cancel a job in any state
      description: If a worker has claimed the job, the worker's next renewal fails with 404 Not Found.
      parameters:
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The job was removed.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobState' } } }
        '404': { $ref: '#/components/responses/Error' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/claims:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: claimJob
      summary: Claim the oldest job that is due
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/queues/example-mail/claims?ttl=600&wait=true' -XPOST
        {"id":"…","ttl":600,"token":…,"key":"/queues/example-mail/claims/…","check":{…},"queue":"example-mail","job":"…","try":1,"value":"welcome ada"}
      description: While you hold the claim, no other worker receives the job. If the claim expires, the job can be claimed again.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - name: raw
          in: query
          description: Return the job's value as the response body, and the details of the claim in headers.
          schema: { type: boolean }
        - &also
          name: also
          in: query
          description: An additional queue to claim from. Repeat the parameter for up to 9 queues. The job comes from the first queue that has one, and a waiting request waits on all of them.
          schema: { type: array, maxItems: 9, items: { type: string } }
        - &maxTries
          name: maxTries
          in: query
          description: If a job is still not finished after this many claims, it moves to the list of failed jobs (the dead-letter queue). By default, a job is retried indefinitely.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - &recall
          name: recall
          in: query
          description: Find out what a request that you have cancelled has claimed. Repeat that request with its `Idempotency-Key`, and add this parameter. The response has its claim, which you can return with `unused`, or is 204 No Content. A recall never waits and claims no other job, and afterwards the cancelled request cannot claim one either.
          schema: { type: boolean }
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '201':
          description: The claim and the job's value. If you set `raw`, the body contains only the value.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: 'The URL of the new resource. Send a PUT to renew it, or a DELETE to release it. Resolve this URL relative to the request URL.', schema: { type: string } }
            X-Witan-Claim: { description: The percent-encoded ID of the claim. Sent only with `raw`., schema: { type: string } }
            X-Witan-Job: { description: The percent-encoded ID of the job. Sent only with `raw`., schema: { type: string } }
            X-Witan-Queue: { description: The percent-encoded name of the queue. Sent only with `raw`., schema: { type: string } }
            X-Witan-Tries: { description: "The attempt number, which is 1 for the job's first claim. Sent only with `raw`.", schema: { type: integer } }
            X-Witan-Token: { description: The fencing token. Sent only with `raw`., schema: { type: integer, format: int64 } }
            X-Witan-TTL: { description: The TTL of the claim in seconds. Sent only with `raw`., schema: { type: integer, format: int64 } }
          content:
            application/json: { schema: { $ref: '#/components/schemas/Claim' } }
            application/octet-stream: { schema: { type: string, format: binary }, example: welcome ada }
        '204': { description: 'No job is ready. If you set `wait`, none became ready within `timeout`.', headers: *indexHeaders }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/claims/{id}:
    parameters:
      - *useName
      - name: id
        in: path
        required: true
        description: The `id` of the claim, which differs from the ID of its job.
        schema: { type: string }
        example: 00000000000000000012.5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s-try1
    put:
      tags: [queues]
      operationId: renewClaim
      summary: Renew a claim
      parameters: *renewParameters
      responses: &claimResponses
        '200':
          description: The claim, without the job's value.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Claim' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get: { tags: [queues], operationId: getClaim, summary: Show the remaining TTL of a claim, responses: *claimResponses }
    head: { tags: [queues], operationId: headClaim, summary: Get the headers for a claim, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: finishJob
      summary: Finish a job, return it to the queue, or mark it as failed
      description: If you set none of `retry`, `fail` and `unused`, the job is finished and removed from the queue. A request that fails with 404 Not Found has not changed the job.
      parameters:
        - name: retry
          in: query
          description: Return the job to the queue, to be retried after this delay, which can be 0. If the job has reached `maxTries`, it moves to the list of failed jobs instead.
          schema: { type: string }
        - name: fail
          in: query
          description: Move the job to the list of failed jobs immediately, and record this text as the reason. The text can be up to 1,024 bytes.
          schema: { type: string }
        - name: unused
          in: query
          description: Return a job that you have not started, for example because your worker is stopping. The claim does not count as an attempt, even if it was the last one.
          schema: { type: boolean }
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The claim was released.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobState' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/batch/jobs:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: addJobs
      summary: Add up to 100 jobs
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/queues/sms/batch/jobs --json '{"jobs":[{"value":"a"},{"value":"b"}]}'
        {"jobs":[{"id":"…"},{"id":"…"}]}
      description: 'The request is atomic: either all jobs are added, in the given order, or none are.'
      parameters: *addParameters
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/NewJobs' } } } }
      responses:
        '201':
          description: The IDs of the jobs, in the same order as in the request.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/AddedJobs' } } }
        '409': { $ref: '#/components/responses/Error' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/batch/claims:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: claimJobs
      summary: Claim up to 100 jobs
      description: >-
        A waiting request returns as soon as one job is ready. All returned jobs come from the same queue. Their values total at most 4 MiB,
        unless the response contains only one job. If `maxTries` is greater than 1, a job on its last attempt is never returned together
        with other jobs.
      parameters:
        - name: count
          in: query
          description: The maximum number of jobs to claim.
          schema: { type: integer, minimum: 1, maximum: 100, default: 10 }
        - *also
        - *maxTries
        - *recall
        - $ref: '#/components/parameters/holdTTL'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '201':
          description: The claims, oldest job first.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Claims' } } }
        '204': { description: 'No job is ready. If you set `wait`, none became ready within `timeout`.', headers: *indexHeaders }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/batch/renew:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: renewClaims
      summary: Renew up to 100 claims
      parameters: *renewParameters
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/ClaimIDs' } } } }
      responses:
        '200':
          description: The claims were renewed, except those listed in `lost`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/LostClaims' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/batch/finish:
    parameters: [*useName]
    post:
      tags: [queues]
      operationId: finishJobs
      summary: Finish up to 100 jobs
      parameters:
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/ClaimIDs' } } } }
      responses:
        '200':
          description: The jobs were finished, except those whose claims are listed in `lost`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/LostClaims' } } }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}:
    parameters: [*useName]
    get:
      tags: [queues]
      operationId: getQueue
      summary: Count the jobs in a queue
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/queues/example-mail
        {"name":"example-mail","ready":0,"claimed":1,"delayed":1,"failed":0}
      parameters: &countParameters
        - $ref: '#/components/parameters/maxCount'
      responses:
        '200':
          description: The number of jobs in each state. A queue that has never been used is reported as empty.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Queue' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headQueue, summary: Get the headers for a queue, parameters: *countParameters, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: purgeQueue
      summary: Remove all jobs from a queue
      parameters:
        - name: all
          in: query
          required: true
          description: Set this to `true` to confirm that you want to remove all jobs, in every state.
          schema: { type: boolean }
          example: true
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The queue is empty.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Queue' } } }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/failed:
    parameters: [*useName]
    get:
      tags: [queues]
      operationId: listFailedJobs
      summary: List the failed jobs
      parameters: &failedParameters
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
      responses:
        '200':
          description: A page of jobs, oldest first.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headFailedJobs, summary: Get the headers for the list of failed jobs, parameters: *failedParameters, responses: *headResponses }

  /v2/queues/{name}/failed/{id}/retry:
    parameters: &failedPath
      - *useName
      - name: id
        in: path
        required: true
        description: The `id` of the failed job.
        schema: { type: string }
        example: '00000000000000000012'
    post:
      tags: [queues]
      operationId: retryFailedJob
      summary: Return a failed job to the queue
      parameters:
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The job is ready again at its original position in the queue, and its count of attempts is reset.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobState' } } }
        '404': { $ref: '#/components/responses/Error' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues/{name}/failed/{id}:
    parameters: *failedPath
    delete:
      tags: [queues]
      operationId: dropFailedJob
      summary: Delete a failed job
      responses:
        '200':
          description: The job was removed.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobState' } } }
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/queues:
    get:
      tags: [queues]
      operationId: listQueues
      summary: List the queues
      parameters: &countedNamesParameters
        - $ref: '#/components/parameters/nameFilter'
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
        - $ref: '#/components/parameters/maxCount'
      responses:
        '200':
          description: A page of queues.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/QueuePage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headQueues, summary: Get the headers for the list of queues, parameters: *countedNamesParameters, responses: *headResponses }

  /v2/topics/{name}/messages:
    parameters: [*useName]
    post:
      tags: [topics]
      operationId: publishMessage
      summary: Publish a message
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/topics/example-deploys/messages -H 'Idempotency-Key: deploy-42' -d 'web 1.4'
        {"id":"…"}
      parameters:
        - name: keep
          in: query
          description: How long the message is kept, as a duration or in seconds. The default is `24h`.
          schema: { type: string }
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201':
          description: The message was published.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Receipt' } } }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [topics]
      operationId: readMessages
      summary: Read messages, or wait for them
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/topics/example-deploys/messages
        {"messages":[{"id":"…","value":"web 1.4"}],"missed":0,"position":"…"}
      description: |
        Reading does not advance any saved position. To continue, pass the response's `position` as `after` in your next request, or save it
        in a subscriber.

        To receive server-sent events, send an `Accept` header that includes `text/event-stream` but not JSON. Each message is one event. If
        messages have expired or been deleted, a `missed` event marks the gap.
      parameters: &messagesParameters
        - name: after
          in: query
          description: Start after this point, which is a `position`, the `id` of a message, or `now`. If you set neither `after` nor `subscriber`, reading starts at the oldest message.
          schema: { type: string }
        - name: subscriber
          in: query
          description: Start after this subscriber's saved position. If the subscriber does not exist, the request fails with 404 Not Found.
          schema: { type: string }
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/resumeIndex'
        - $ref: '#/components/parameters/resumeID'
      responses:
        '200':
          description: The messages, in order. The list is empty if none arrived within `timeout`.
          headers: *streamHeaders
          content:
            application/json: { schema: { $ref: '#/components/schemas/MessagePage' } }
            text/event-stream:
              schema: { type: string }
              example: "id: 00000000000000000012\ndata: {\"id\":\"00000000000000000012\",\"value\":\"web 1.4\"}\n\n"
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [topics], operationId: headMessages, summary: Get the headers for a page of messages, parameters: *messagesParameters, responses: *headResponses }

  /v2/topics/{name}/subscribers/{subscriber}:
    parameters:
      - *useName
      - name: subscriber
        in: path
        required: true
        description: The name of the subscriber. It can be up to 255 bytes of text, and must not contain a slash or begin with `_`.
        schema: { type: string }
        example: audit
    put:
      tags: [topics]
      operationId: setSubscriber
      summary: Create a subscriber, or move its position forward
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/topics/example-deploys/subscribers/audit?position=0' -XPUT
        {"name":"audit","position":"…"}
      description: A subscriber is a named, saved position in a topic. The position never moves backward.
      parameters:
        - name: position
          in: query
          description: >-
            The `id` of the last message that the subscriber has processed, or the `position` from a page of messages. If you omit it, a new
            subscriber starts with the next message that is published. If you pass 0, it starts with the oldest message.
          schema: { type: string }
      responses:
        '200':
          description: The subscriber.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Subscriber' } } }
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [topics]
      operationId: getSubscriber
      summary: Show a subscriber's position and lag
      parameters: *countParameters
      responses:
        '200':
          description: The subscriber.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Subscriber' } } }
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [topics], operationId: headSubscriber, summary: Get the headers for a subscriber, parameters: *countParameters, responses: *headResponses }
    delete:
      tags: [topics]
      operationId: deleteSubscriber
      summary: Delete a subscriber
      responses:
        '200':
          description: The subscriber was deleted.
          headers: *indexHeaders
          content:
            application/json:
              schema: { type: object, required: [name], properties: { name: { type: string } } }
              example: { name: audit }
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }

  /v2/topics/{name}:
    parameters: [*useName]
    get:
      tags: [topics]
      operationId: getTopic
      summary: Show a topic and its subscribers
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/topics/example-deploys
        {"name":"example-deploys","messageCount":1,"subscriberCount":1,"lag":1,"subscribers":[{"name":"audit","position":"…","lag":1}]}
      parameters: &topicParameters
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
        - $ref: '#/components/parameters/maxCount'
      responses:
        '200':
          description: The counts, and a page of subscribers.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Topic' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [topics], operationId: headTopic, summary: Get the headers for a topic, parameters: *topicParameters, responses: *headResponses }

  /v2/topics:
    get:
      tags: [topics]
      operationId: listTopics
      summary: List the topics
      parameters: *countedNamesParameters
      responses:
        '200':
          description: A page of topics.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/TopicPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [topics], operationId: headTopics, summary: Get the headers for the list of topics, parameters: *countedNamesParameters, responses: *headResponses }

  /v2/batch:
    post:
      tags: [keys]
      operationId: batch
      summary: Apply several operations atomically
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/batch -H 'Content-Type: application/json' -d '{"ops":[{"op":"check","key":"/example/color","prevValue":"green"},{"op":"set","key":"/example/size","value":"2"}]}'
        {"action":"batch","index":10,"events":[{"action":"set","node":{"key":"/example/size","value":"2","modifiedIndex":10,"createdIndex":10}}]}
        $ curl http://127.0.0.1:2379/v2/batch -H 'Content-Type: application/json' -d '{"ops":[{"op":"set","key":"/example/size","value":"3"},{"op":"delete","key":"/example/nope"}]}'
        {"errorCode":100,"message":"Key not found","cause":"/example/nope","index":10,"op":1}
      description: |
        The operations are applied in order, with no other write between them, and each one sees the results of the earlier ones. If an
        operation fails, nothing is applied. The response is then that operation's error, and its `op` field gives the operation's position
        in the batch. Not in etcd.

        `checkDir` fails with error 101 if a key below a directory was added, changed or deleted since you read it. Send the number of keys that you
        read as `keys`, and their highest `modifiedIndex` as `prevIndex`. It must come before the other operations, and needs cluster version 6.

        `--max-batch-bytes` limits the size of the request body. If the v2 keys are split across several Raft groups, all keys in a batch
        must belong to the same group. Keys below the same top-level directory always do.
      parameters:
        - $ref: '#/components/parameters/writeEncoding'
        - $ref: '#/components/parameters/seen'
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/BatchRequest' }
            example: { ops: [{ op: check, key: /example/owner, prevExist: false }, { op: set, key: /example/owner, value: me }, { op: set, key: /example/a, value: '1' }] }
      responses:
        '200':
          description: All operations were applied.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/BatchResult' }
              example:
                action: batch
                index: 5
                events:
                  - { action: set, node: { key: /cfg/owner, value: me, modifiedIndex: 4, createdIndex: 4 } }
                  - { action: set, node: { key: /cfg/a, value: '1', modifiedIndex: 5, createdIndex: 5 } }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '403': { $ref: '#/components/responses/Error' }
        '404': { $ref: '#/components/responses/Error' }
        '408': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/Error' }
        '413': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /v2/history/{key}:
    parameters:
      - $ref: '#/components/parameters/key'
    get:
      tags: [keys]
      operationId: getHistory
      summary: Read the past changes of one key, newest first
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/history/example/color?limit=1'
        {"index":10,"events":[{"action":"compareAndSwap","node":{"key":"/example/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/example/color","value":"blue","modifiedIndex":4,"createdIndex":4},"time":"…"}]}
      description: |
        The response contains the events that a watch on the key would have received. It therefore includes the deletion of a parent
        directory, but not TTL refreshes. `--event-history` and `--keep-versions` determine how far back it reaches. Follow the `Link`
        header until a response has none, even if a page is short or empty. Not in etcd.
      parameters: &historyParameters
        - name: after
          in: query
          description: Continue with the events that are older than this index.
          schema: { type: integer, format: int64, minimum: 0 }
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
        - name: maxStale
          in: query
          description: Fail with 503 Service Unavailable unless a quorum confirmed the member's data as current within this time, such as `15s`. 0 accepts data of any age. Without this parameter, a read needs a quorum once the data is older than the member's `--max-stale` of 15 s.
          schema: { type: string }
        - $ref: '#/components/parameters/minIndex'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/seen'
      responses:
        '200':
          description: The changes. The list is empty if the key is not in the history.
          headers:
            X-Witan-Since: { $ref: '#/components/headers/X-Witan-Since' }
            X-Witan-Since-Time: { $ref: '#/components/headers/X-Witan-Since-Time' }
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
            Link: { $ref: '#/components/headers/Link' }
            X-Witan-After: { $ref: '#/components/headers/X-Witan-After' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/HistoryPage' }
              example: { index: 5, events: [{ action: set, node: { key: /example/a, value: '1', modifiedIndex: 5, createdIndex: 5 }, time: '2016-01-01T00:00:00.5Z' }] }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        '504': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headHistory
      summary: Get only the headers of the GET response
      parameters: *historyParameters
      responses: *headResponses

  /v2/changes/{key}:
    parameters:
      - $ref: '#/components/parameters/key'
    get:
      tags: [keys]
      operationId: getChanges
      summary: List the changes to a key or directory, newest first
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/changes/example/color?limit=1&values=true'
        {"changes":[{"index":5,"firstIndex":5,"time":"…","keys":[{"key":"/example/color","action":"change","old":{"value":"blue"},"new":{"value":"green"}}]}],"next":5,"since":0}
      description: |
        A batch counts as one change. The list omits keys with a TTL, and writes that left the value unchanged. You can also list the
        changes to a directory that has been deleted. Not in etcd.

        The member first catches up with the leader, so the list has every acknowledged change. If it cannot do so within two seconds, it responds
        from its own copy, and sets `stale`. With `quorum=true` it fails instead, and with `quorum=false` it does not wait.

        Follow the `Link` header until a response has none, even if a page is short or empty. A request with an unknown or repeated
        parameter fails with error code 209.
      parameters: &changesParameters
        - &changesAfter
          name: after
          in: query
          description: Continue with the changes that are older than this index.
          schema: { type: integer, format: int64, minimum: 1 }
        - &changesIndex
          name: index
          in: query
          description: Return only the change that includes this index. A batch can span several indexes.
          schema: { type: integer, format: int64, minimum: 1 }
        - &changesLimit
          name: limit
          in: query
          description: The maximum number of changes in a page.
          schema: { type: integer, minimum: 1, maximum: 10000, default: 100 }
        - &changesValues
          name: values
          in: query
          description: Show the old and the new values.
          schema: { type: boolean }
        - &changesAll
          name: all
          in: query
          description: List every change to frequently written keys. By default, if a key has changed more than 50 times in a day, only its five newest changes are listed.
          schema: { type: boolean }
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
      responses: &changesResponses
        '200':
          description: A page of changes.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
            Link: { $ref: '#/components/headers/Link' }
            X-Witan-After: { $ref: '#/components/headers/X-Witan-After' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/ChangePage' }
              example: { changes: [{ index: 812, firstIndex: 810, user: deploy, keys: [{ key: /shop/db/password, action: remove, old: {} }] }], since: 0 }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headChanges
      summary: Get only the headers of the GET response
      parameters: *changesParameters
      responses: *headResponses

  /v2/changes:
    get:
      tags: [keys]
      operationId: getAllChanges
      summary: List the changes to all keys, newest first
      description: Like `/v2/changes/{key}`, for the root directory. Not in etcd.
      parameters: *changesParameters
      responses: *changesResponses
    head:
      tags: [keys]
      operationId: headAllChanges
      summary: Get only the headers of the GET response
      parameters: *changesParameters
      responses: *headResponses

  /v2/undo/{key}:
    parameters:
      - $ref: '#/components/parameters/key'
    post:
      tags: [keys]
      operationId: undo
      summary: Revert a change at and below a key
      x-curl: |
        $ curl -X POST 'http://127.0.0.1:2379/v2/undo/example/color?index=5&dryRun=true&skipChanged=true'
        {"dryRun":true,…}
      description: |
        Reverts a change that `/v2/changes` lists, and keeps later changes. The member reads and writes with your permissions and your name. Not in etcd.

        If a key has changed again since, the request fails with 409 Conflict, names the key and changes nothing.
        It does the same if an old value is lost, or if it would delete the only copy of a value that the change moved here from outside `key`. A dry run reports those two cases with 200 and `"complete":false`.
        An undo that fits into one batch is atomic. A larger one takes several batches, and if it stops part of the way, the error says so.
        Repeating the request is safe, and makes only the remaining changes.

        `complete` in the response is false if some part of the change was left alone, for example keys with a TTL.
      parameters: &undoParameters
        - &undoIndex
          name: index
          in: query
          required: true
          description: The change, such as `812`. It can also be a range such as `812..815`, or a list of up to 1,000 items such as `812,815..817`. A range includes the changes of all clients.
          schema: { type: string }
          example: '812'
        - &undoDryRun
          name: dryRun
          in: query
          description: Return the plan, and change nothing. This needs only the permission to read.
          schema: { type: boolean }
          example: true
        - &undoDeleteAdded
          name: deleteAdded
          in: query
          description: Delete the keys that the change added, even if they may be the only copy, because the change moved them here from outside `key` or because some of its old values are unknown.
          schema: { type: boolean }
        - &undoPartial
          name: partial
          in: query
          description: If some old values are lost, revert the other keys instead of failing with 409 Conflict.
          schema: { type: boolean }
        - &undoSkipChanged
          name: skipChanged
          in: query
          description: Leave the keys that have changed since, and revert the others.
          schema: { type: boolean }
        - name: withoutTTL
          in: query
          description: Also restore the keys of a deleted or expired directory that had a TTL. The directory becomes permanent. Directories inside it that had their own TTL stay deleted.
          schema: { type: boolean }
        - &undoLimit
          name: limit
          in: query
          description: The maximum length of each list in the response. It does not limit the undo.
          schema: { type: integer, minimum: 1 }
        - &undoKeysOnly
          name: keysOnly
          in: query
          description: Omit the values from the response.
          schema: { type: boolean }
        - $ref: '#/components/parameters/valueEncoding'
      responses: &undoResponses
        '200':
          description: What was changed, or in a dry run what would be changed.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
          content: &undoContent
            application/json:
              schema: { $ref: '#/components/schemas/UndoResult' }
              example:
                dryRun: false
                complete: true
                batches: 1
                undoIndex: '820'
                counts: { add: 0, change: 1, remove: 0, skipped: 0, expiring: 0, unknown: 0, outside: 0, kept: 0 }
                changes: [{ key: /shop/db/host, action: change, old: { value: db2 }, new: { value: db1 } }]
                skipped: []
                expiring: []
                unknown: []
                outside: []
                kept: []
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '404': { $ref: '#/components/responses/Error' }
        '409': { $ref: '#/components/responses/Error' }
        '410': { $ref: '#/components/responses/Error' }
        '413': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /v2/undo:
    post:
      tags: [keys]
      operationId: undoWhole
      summary: Revert a whole change
      description: |
        Like `/v2/undo/{key}`, but reverts all keys of the change, wherever they are. You need permissions only for those keys. Not in etcd.

        A range leaves queues, topics, locks, elections and barriers alone, but reverts other keys in their directories, such as `/locks/timeout`. To revert a queue or the like, name its directory, or list the indexes of its changes.

        The errors of all undo routes have a `reason`, and the `keys` concerned:

        | status | reason | meaning |
        |---|---|---|
        | 400 | `insideBatch` | The index is not the last of its batch. |
        | 404 | `noChange` | There is no such change. |
        | 409 | `changed` | The keys have changed since. Nothing was written. |
        | 409 | `expired` | The directory has expired or was deleted since. Nothing was written. |
        | 409 | `incomplete` | Some old values are lost. Nothing was written. See `partial`. |
        | 409 | `moved` | The change moved the keys here from outside the given key, so they are the only copy. Nothing was written. Undo the whole change, or see `deleteAdded`. |
        | 409 | `interrupted` | Another client changed the keys after a part of the undo was written. |
        | 409 | `contended` | Other clients keep changing the keys. Repeat the request. |
        | 410 | `tooOld` | The change is older than the history. |
        | 413 | `tooLarge` | The plan needs more memory than `--max-buffer-bytes`. Use `witanctl undo`. |
        | 413 | `needsRollback` | The deleted directories had more than 100,000 keys or 32 MiB. Use `witanctl rollback`. |
      parameters: *undoParameters
      responses: *undoResponses

  /v3/changes:
    get:
      tags: [keys]
      operationId: getV3Changes
      summary: List the changes of v3's keys, newest first
      description: |
        Like `/v2/changes/{key}`, for the revisions since the last compaction. Each index is a revision, and changes have no user. Not in etcd.

        A page covers up to 10,000 revisions, and skips up to 200,000 that have no change to list. It may therefore be short or empty.
        Follow the `Link` header until a response has none.
        A key counts as busy if it has more than 50 changes in those revisions. The list is always linearizable.
      parameters: &v3ChangesParameters
        - &v3Root
          name: key
          in: query
          description: '`/app` means that key and the keys below `/app/`, and `/app/` means only the latter. Omit it for all keys.'
          schema: { type: string, minLength: 1 }
        - *changesAfter
        - *changesIndex
        - *changesLimit
        - *changesValues
        - *changesAll
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
      responses:
        '200':
          description: One page.
          headers:
            Link: { $ref: '#/components/headers/Link' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/ChangePage' }
              example: { changes: [{ index: 57, firstIndex: 57, keys: [{ key: /shop/db/password, action: remove, old: {} }] }], since: 0 }
        default: { $ref: '#/components/responses/V3Error' }
    head:
      tags: [keys]
      operationId: headV3Changes
      summary: Get only the headers of the GET response
      parameters: *v3ChangesParameters
      responses:
        default: { description: The status and headers of the GET request. }

  /v3/undo:
    post:
      tags: [keys]
      operationId: undoV3
      summary: Revert a change of v3's keys
      description: |
        Like `/v2/undo/{key}`, with the same HTTP statuses. Each index is a revision, and a batch is a transaction of up to `--max-txn-ops` keys. Not in etcd.
      parameters:
        - *v3Root
        - *undoIndex
        - *undoDryRun
        - *undoDeleteAdded
        - *undoPartial
        - *undoSkipChanged
        - *undoLimit
        - *undoKeysOnly
        - $ref: '#/components/parameters/valueEncoding'
      responses:
        '200':
          description: What was changed, or in a dry run what would be changed.
          content: *undoContent
        '404': { $ref: '#/components/responses/V3Error' }
        '409': { $ref: '#/components/responses/V3Error' }
        '410': { $ref: '#/components/responses/V3Error' }
        '413': { $ref: '#/components/responses/V3Error' }
        default: { $ref: '#/components/responses/OtherV3Error' }

  /v2/forget/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: The key, without its leading slash.
        schema: { type: string, maxLength: 32768 }
        example: example/leaked-secret # no other example writes it, because a success discards the event history
    post:
      tags: [keys]
      operationId: forget
      summary: Erase a key's history on all members
      x-curl: |
        $ curl -X POST http://127.0.0.1:2379/v2/forget/example/misspelt
        {"errorCode":100,…this member knows no past of it, so nothing was changed…}
      description: |
        The key's current value is not affected, and you can also erase the history of a deleted key. The request requires the `root` role
        and cluster version 5. Not in etcd.

        The request also discards the whole event history of the key's Raft group, so watches that are lagging fail with error code 401.
        Other keys keep their version history.

        It is safe to repeat the request. However, if the key was deleted or has expired, the discarded event history may have been the last
        record of it. In that case, you need to set `force`.
      parameters:
        - name: recursive
          in: query
          description: >-
            Also erase the history of all keys below this directory. Without this parameter, a request for a directory fails with error code
            102, even if the directory has been deleted.
          schema: { type: boolean }
        - name: force
          in: query
          description: >-
            Proceed even if this member has no current or past record of the key. Otherwise, such a request fails with error code 100. This
            is useful because another member's history may reach further back.
          schema: { type: boolean }
      responses:
        '200':
          description: This member has erased the old values. The other members erase them when they apply the request from the Raft log.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
            X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
          content:
            application/json:
              schema:
                type: object
                required: [index, known]
                properties:
                  index: { type: integer, format: int64, description: Values that were replaced at or before this index have been erased. }
                  known: { type: boolean, description: 'False if the member had no record of the key, and accepted the request only because of `force`.' }
              example: { index: 815, known: true }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/NotRoot' }
        '403': { $ref: '#/components/responses/Error' }
        '404': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /v2/members:
    get:
      tags: [members]
      operationId: listMembers
      summary: List the members
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/members
        {"members":[{"id":"…","name":"default","peerURLs":["http://127.0.0.1:2380"],"clientURLs":["http://127.0.0.1:2379"]}]}
      responses:
        '200':
          description: All members, sorted by ID. A member that has not started yet has no name.
          headers: &clusterHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
          content:
            application/json:
              schema:
                type: object
                required: [members]
                properties:
                  members:
                    type: array
                    items: { $ref: '#/components/schemas/Member' }
              example: { members: [{ id: 8e9e05c52164694d, name: infra1, peerURLs: ['http://10.0.0.1:2380'], clientURLs: ['http://10.0.0.1:2379'] }] }
        default: &message { $ref: '#/components/responses/Message' }
    head:
      tags: [members]
      operationId: headMembers
      summary: Get the headers for the list
      responses: &plainHead
        default: { $ref: '#/components/responses/Headers' }
    post:
      tags: [members]
      operationId: addMember
      summary: Add a member before you start it
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/members -H 'Content-Type: application/json' -d '{"peerURLs":["http://127.0.0.1:2380"]}'
        {"message":"membership: peerURL exists"}
      requestBody: { $ref: '#/components/requestBodies/PeerURLs' }
      responses:
        '201':
          description: The new member. It has no name until it starts.
          headers: *clusterHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Member' }
              example: { id: 5282b16e923af92f, name: '', peerURLs: ['http://10.0.0.4:2380'], clientURLs: [] }
        '400': *message
        '401': { $ref: '#/components/responses/NotRoot' }
        '409': *message
        '413': *message
        '415': *message
        '500': *message
        default: { $ref: '#/components/responses/OtherMessage' }
  /v2/members/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The ID of a member, in hexadecimal.
        schema: { type: string }
        example: 5282b16e923af92f
    put:
      tags: [members]
      operationId: updateMember
      summary: Change the peer URLs of a member
      requestBody: { $ref: '#/components/requestBodies/PeerURLs' }
      responses: &memberResponses
        '204':
          description: The change was applied in all Raft groups.
          headers: *clusterHeaders
        '400': *message
        '401': { $ref: '#/components/responses/NotRoot' }
        '404': *message
        '409': *message
        '410': *message
        '413': *message
        '415': *message
        '500': *message
        default: { $ref: '#/components/responses/OtherMessage' }
    delete:
      tags: [members]
      operationId: removeMember
      summary: Remove a member
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/members/5282b16e923af92f -XDELETE
        {"message":"No such member: 5282b16e923af92f"}
      description: The removed member shuts down, and its ID is never reused.
      responses: *memberResponses
  /v2/members/leader:
    get:
      tags: [members]
      operationId: getLeader
      summary: Show the leader
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/members/leader
        {"id":"…","name":"default","peerURLs":["http://127.0.0.1:2380"],"clientURLs":["http://127.0.0.1:2379"]}
      responses:
        '200':
          description: The leader. If the v2 keys are split across several Raft groups, this is the leader of the first group.
          headers: *clusterHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Member' }
              example: { id: 8e9e05c52164694d, name: infra1, peerURLs: ['http://10.0.0.1:2380'], clientURLs: ['http://10.0.0.1:2379'] }
        '503': *message
        default: *message
    head:
      tags: [members]
      operationId: headLeader
      summary: Get the headers for the leader
      responses: *plainHead
  /v2/machines:
    get:
      tags: [members]
      operationId: listMachines
      summary: List the client URLs
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/machines
        http://127.0.0.1:2379
      responses:
        '200':
          description: The client URLs of all members, separated by commas.
          content:
            text/plain:
              schema: { type: string }
              example: http://10.0.0.1:2379, http://10.0.0.2:2379
    head:
      tags: [members]
      operationId: headMachines
      summary: Get only the headers of the GET response
      responses: *plainHead

  /v2/stats/store:
    get:
      tags: [operations]
      operationId: getStoreStats
      summary: Count the successful and failed operations on this member since it started
      responses:
        '200':
          description: The counts.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/StoreStats' }
    head:
      tags: [operations]
      operationId: headStoreStats
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/stats/self:
    get:
      tags: [operations]
      operationId: getSelfStats
      summary: Show this member's identity, state and leader
      responses:
        '200':
          description: The member's statistics. The counters include the append messages of all Raft groups.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/SelfStats' }
    head:
      tags: [operations]
      operationId: headSelfStats
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/stats/leader:
    get:
      tags: [operations]
      operationId: getLeaderStats
      summary: Show the leader's statistics about its followers
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/stats/leader
        {"leader":"…","followers":{}}
      responses:
        '200':
          description: The statistics for each follower, by member ID. Latencies are in milliseconds.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/LeaderStats' }
        '403': *message
        default: *message
    head:
      tags: [operations]
      operationId: headLeaderStats
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/stats/groups:
    get:
      tags: [operations]
      operationId: getGroupStats
      summary: Show the state of each Raft group on this member
      description: 'You can use this to compare members: replicas of a group that have applied the same `raftIndex` have the same `hash`. Not in etcd.'
      responses:
        '200':
          description: The groups.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/GroupStats' }
    head:
      tags: [operations]
      operationId: headGroupStats
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/cluster:
    get:
      tags: [operations]
      operationId: getCluster
      summary: Show the state of all members, and any problems found
      description: |
        The member queries the other members on their peer ports, and responds within about two seconds, even without a quorum. It caches
        the report for one second. Not in etcd.

        You do not need credentials. If you send them, they only determine which keys below `/services` can be named in `findings`. Findings
        about services can be up to 30 seconds old.
      responses:
        '200':
          description: The report.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/ClusterReport' }
    head:
      tags: [operations]
      operationId: headCluster
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/usage:
    get:
      tags: [operations]
      operationId: getUsage
      summary: Count v2 keys, bytes and changes by prefix
      description: >-
        The member counts all keys in its local replica that you have permission to read, including hidden keys. Do not poll this route,
        because each request scans all keys below the prefix and the whole history. A member runs one scan at a time, and further requests
        wait. Not in etcd.
      parameters: &usageParameters
        - { name: prefix, in: query, description: 'The keys to count. In v2, this is a directory or a key. In v3, it is a key prefix. The default is all keys.', schema: { type: string } }
        - { name: depth, in: query, description: How many levels below the prefix to group the keys. Each group is an entry in `children`., schema: { type: integer, minimum: 1, maximum: 100, default: 1 } }
        - { name: separator, in: query, description: The text that separates the levels of a key., schema: { type: string, default: / } }
        - { name: sort, in: query, description: 'Whether to rank `children` by bytes, keys or changes.', schema: { type: string, enum: [bytes, keys, changes], default: bytes } }
        - { name: limit, in: query, description: How many of the largest entries to list in `children`., schema: { type: integer, minimum: 1, maximum: 1000, default: 20 } }
      responses:
        '200': &usageReport
          description: The totals.
          content: { application/json: { schema: { $ref: '#/components/schemas/Usage' } } }
        default: { $ref: '#/components/responses/Error' }
    head:
      tags: [operations]
      operationId: headUsage
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v3/usage:
    get:
      tags: [operations]
      operationId: getV3Usage
      summary: Count v3 keys, bytes and changes by prefix
      description: This works like `/v2/usage`, but with the keys and users of the v3 API. Not in etcd.
      parameters: *usageParameters
      responses:
        '200': *usageReport
        default: { $ref: '#/components/responses/V3Error' }
    head:
      tags: [operations]
      operationId: headV3Usage
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/traffic:
    get:
      tags: [operations]
      operationId: getTraffic
      summary: Sample the requests and watches of all members
      description: >-
        The sample covers both APIs, over HTTP and gRPC. The member collects data from the other members on their peer ports, and responds
        after `duration`. A member can run up to eight samples at a time. If authentication is enabled, you need the `root` role. Not in
        etcd.
      parameters:
        - { name: duration, in: query, description: 'How long to sample, from `100ms` to `1m`.', schema: { type: string, default: 5s } }
        - { name: sort, in: query, description: 'Whether to rank the rows by requests, bytes, time or watches. `share` ranks each row by its largest share of any of these four totals.', schema: { type: string, enum: [share, requests, bytes, time, watches], default: share } }
        - { name: limit, in: query, description: 'The maximum number of rows. If there are more, they are merged to fit.', schema: { type: integer, minimum: 1, maximum: 400, default: 20 } }
      responses:
        '200':
          description: The sample.
          content: { application/json: { schema: { $ref: '#/components/schemas/Traffic' } } }
        '401': { $ref: '#/components/responses/NotRoot' }
        default: *message
    head:
      tags: [operations]
      operationId: headTraffic
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/auth/enable:
    get:
      tags: [auth]
      operationId: getAuthEnabled
      summary: Check whether authentication is enabled
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/enable
        {"enabled":false}
      responses:
        '200':
          description: The current setting. You can read it without credentials.
          headers: &authHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
          content:
            application/json:
              schema:
                type: object
                required: [enabled]
                properties:
                  enabled: { type: boolean }
              example: { enabled: true }
        default: *message
    head:
      tags: [auth]
      operationId: headAuthEnabled
      summary: Get only the headers of the GET response
      responses: *plainHead
    put:
      tags: [auth]
      operationId: enableAuth
      summary: Enable authentication
      description: |
        Create the user `root` first. If the role `guest` does not exist, it is created with the permissions that `--auth-guest` selects. By
        default, it has none, so clients without credentials can use no key.

        If v3 authentication already controls or blocks access to the v2 keys, you must send the request as v3's root, and `guest` is
        created without permissions. If these routes manage the v3 users (a cluster with a cluster key and shared users), authentication is
        already enabled, and the response is 200 OK.

        The request fails with 409 Conflict if there is no `root` user, if authentication was already enabled, or if an existing `guest`
        role would expose all the v2 keys that v3 authentication protects. You also receive 409 Conflict if the request did enable
        authentication, but a member has not confirmed the change.
      responses: &authSwitched
        '200': &authDone
          description: The change has taken effect on every member.
          headers: *authHeaders
        '401': &notRoot { $ref: '#/components/responses/NotRoot' }
        '409': *message
        default: *message
    delete:
      tags: [auth]
      operationId: disableAuth
      summary: Disable authentication
      description: Users and roles are kept, but the server ignores credentials from then on.
      responses: *authSwitched
  /v2/auth/unified:
    get:
      tags: [auth]
      operationId: getUnified
      summary: Check whether the cluster is unified, and what that setting affects
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/unified
        {"unified":true,"authEnabled":[],"users":[],"roles":[],"serviceKeys":[],"serviceKeyCount":0}
      description: |
        In a *unified* cluster, the two APIs share users and services. If authentication is enabled in only one API, its users and roles
        also control access to the keys of the other API. In addition, v3 keys below `/services/` are treated as service instances. Not in
        etcd.

        Apart from `unified`, the response is the same whether the setting is on or off. You can therefore use it to preview which access a
        change would grant or revoke.
      responses:
        '200':
          description: The setting.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Unified' }
        '401': *notRoot
        '409': *message
        default: *message
    head:
      tags: [auth]
      operationId: headUnified
      summary: Get only the headers of the GET response
      responses: *plainHead
    put:
      tags: [auth]
      operationId: unify
      summary: Unify the cluster
      description: This requires cluster version 3. At an earlier version, the request fails with 409 Conflict.
      responses: *authSwitched
    delete:
      tags: [auth]
      operationId: separate
      summary: Turn off the unified setting
      description: If authentication is enabled in only one API, the cluster then rejects requests for the keys of the other API, and cancels the watches on them.
      responses: *authSwitched
  /v2/auth/whoami:
    get:
      tags: [auth]
      operationId: whoami
      summary: Show your user and permissions
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/whoami
        {"enabled":false,"user":"","method":"none","roles":[],"permissions":{"kv":{"read":["/*"],"write":["/*"]}}}
      description: Not in etcd.
      responses:
        '200':
          description: Your identity and permissions.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Caller' }
              example: { enabled: true, user: example-user, method: password, roles: [example-role], permissions: &appPermissions { kv: { read: [/example/*], write: [/example/*] } } }
        '401': *notRoot
        default: *message
    head:
      tags: [auth]
      operationId: headWhoami
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/auth/users:
    get:
      tags: [auth]
      operationId: listUsers
      summary: List the users
      responses:
        '200':
          description: The users, sorted by name, or null if there are none. Roles that do not exist are omitted.
          headers: *authHeaders
          content:
            application/json:
              schema:
                type: object
                properties:
                  users: { type: array, nullable: true, items: { $ref: '#/components/schemas/User' } }
              example: { users: [&alice { user: example-user, roles: [&appRole { role: example-role, permissions: *appPermissions }] }] }
        '401': *notRoot
        default: *message
    head:
      tags: [auth]
      operationId: headUsers
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/auth/users/{name}:
    parameters:
      - { name: name, in: path, required: true, description: The name of the user or role., schema: { type: string }, example: example-user }
    get:
      tags: [auth]
      operationId: getUser
      summary: Show a user
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/users/example-user
        {"user":"example-user"}
      description: As in etcd, the request fails with 404 Not Found if the user or any of its roles does not exist.
      responses:
        '200':
          description: The user.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/User' }
              example: *alice
        '400': *message
        '401': *notRoot
        '404': *message
        default: { $ref: '#/components/responses/OtherMessage' }
    head:
      tags: [auth]
      operationId: headUser
      summary: Get the headers for a user
      responses: *plainHead
    put:
      tags: [auth]
      operationId: putUser
      summary: Create a user, or change its password or roles
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/users/example-user -XPUT -H 'Content-Type: application/json' -d '{"user":"example-user","password":"secret"}'
        {"user":"example-user","roles":null}
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/UserChange' }
            examples:
              create:
                value: { user: example-user, password: correct horse, roles: [example-role] }
              grant:
                value: { user: example-user, grant: [example-reports] }
      responses:
        '200':
          description: The user was changed, or created with roles.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/UserRoles' }
              example: { user: example-user, roles: [example-role] }
        '201':
          description: The user was created without roles.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/UserRoles' }
              example: { user: example-user, roles: null }
        '400': *message
        '401': *notRoot
        '403': *message
        '404': *message
        '409': *message
        default: { $ref: '#/components/responses/OtherMessage' }
    delete:
      tags: [auth]
      operationId: deleteUser
      summary: Delete a user
      responses: &authDeleted
        '200': *authDone
        '401': *notRoot
        '403': *message
        '404': *message
        default: { $ref: '#/components/responses/OtherMessage' }
  /v2/auth/roles:
    get:
      tags: [auth]
      operationId: listRoles
      summary: List the roles
      responses:
        '200':
          description: The roles, sorted by name. The list always includes `root`.
          headers: *authHeaders
          content:
            application/json:
              schema:
                type: object
                properties:
                  roles: { type: array, items: { $ref: '#/components/schemas/Role' } }
              example: { roles: [*appRole, { role: root, permissions: { kv: { read: [/*], write: [/*] } } }] }
        '401': *notRoot
        default: *message
    head:
      tags: [auth]
      operationId: headRoles
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v2/auth/roles/{name}:
    parameters:
      - { name: name, in: path, required: true, description: The name of the user or role., schema: { type: string }, example: example-role }
    get:
      tags: [auth]
      operationId: getRole
      summary: Show a role
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/roles/example-role
        {"role":"example-role","permissions":{"kv":{"read":["/example/*"],"write":[]}}}
      responses:
        '200': &role
          description: The role.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Role' }
              example: *appRole
        '400': *message
        '401': *notRoot
        '404': *message
        default: { $ref: '#/components/responses/OtherMessage' }
    head:
      tags: [auth]
      operationId: headRole
      summary: Get the headers for a role
      responses: *plainHead
    put:
      tags: [auth]
      operationId: putRole
      summary: Create a role, or grant and revoke permissions
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/roles/example-role -XPUT -H 'Content-Type: application/json' -d '{"role":"example-role","permissions":{"kv":{"read":["/example/*"],"write":[]}}}'
        {"role":"example-role","permissions":{"kv":{"read":["/example/*"],"write":[]}}}
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/RoleChange' }
            examples:
              create:
                value: *appRole
              revoke:
                value: { role: example-role, revoke: { kv: { write: [/example/*] } } }
      responses:
        '200': *role
        '201': *role
        '400': *message
        '401': *notRoot
        '403': *message
        '404': *message
        '409': *message
        default: { $ref: '#/components/responses/OtherMessage' }
    delete:
      tags: [auth]
      operationId: deleteRole
      summary: Delete a role
      responses: *authDeleted

  /v2/backup:
    get:
      tags: [operations]
      operationId: getBackup
      summary: Back up the keys of both APIs, the leases and the users
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/backup -o /dev/null -w '%{http_code} %{content_type}'
        200 application/zstd
      description: |
        To create a cluster from the backup, run `witan restore --from FILE`. If the connection breaks during the download, the backup is
        incomplete. Not in etcd.

        If the member has no quorum, the request fails with 503 Service Unavailable. To back up that member's local data anyway, add
        `?stale=true`. Such a backup may lack acknowledged writes, and is marked with the header `X-Witan-No-Quorum: true`.
      responses:
        '200':
          description: The backup, compressed with zstd.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Content-Disposition:
              description: A suggested file name.
              schema: { type: string }
            X-Witan-No-Quorum:
              description: '`true` if the backup comes from a member without a quorum. Otherwise, the header is omitted.'
              schema: { type: string }
          content:
            application/zstd:
              schema: { type: string, format: binary }
        '401': { $ref: '#/components/responses/NotRoot' }
        '500': { $ref: '#/components/responses/Error' }
        '503': *message
        default: { $ref: '#/components/responses/Error' }
    head:
      tags: [operations]
      operationId: headBackup
      summary: Get the headers for a backup
      responses: *plainHead

  /:
    get:
      tags: [documentation]
      operationId: getIndex
      summary: List the server's main paths
      x-curl: |
        $ curl http://127.0.0.1:2379/
        {"name":"witan","api":"etcd v2","console":"/ui/","docs":"/docs/","openapi":"/openapi.yaml","keys":"/v2/keys","v3Keys":"/v3/keys","members":"/v2/members","health":"/health","version":"/version"}
      description: Browsers (clients that accept `text/html`) are redirected to `/ui/`. If the server runs with `--console=false`, they are redirected to `/docs/` instead.
      responses:
        '200':
          description: The name of the server and its main paths.
          content:
            application/json:
              schema: { type: object, additionalProperties: { type: string } }
        '302': &toPage
          description: A redirect to a page.
          headers:
            Location: { description: '`ui/` or `docs/`', schema: { type: string } }
    head:
      tags: [documentation]
      operationId: headIndex
      summary: Get only the headers of the GET response
      responses: *plainHead
  /ui:
    get:
      tags: [documentation]
      operationId: getConsoleRedirect
      summary: Redirect to /ui/
      responses:
        '302': *toPage
        '404': &noConsole
          description: There is no such file, or the server runs with `--console=false`.
    head:
      tags: [documentation]
      operationId: headConsoleRedirect
      summary: Get only the headers of the GET response
      responses: *plainHead
  /ui/:
    get:
      tags: [documentation]
      operationId: getConsole
      summary: Open the web console
      description: The console calls only this API, and loads nothing from other servers. A gateway serves its own copy of the console.
      responses:
        '200':
          description: The page.
          headers: &fileHeaders
            ETag: { description: A hash of the file., schema: { type: string } }
          content:
            text/html: { schema: { type: string } }
        '304': &sameFile
          description: 'The file is unchanged: its `ETag` matches `If-None-Match`.'
          headers: *fileHeaders
        '404': *noConsole
    head:
      tags: [documentation]
      operationId: headConsole
      summary: Get only the headers of the GET response
      responses: *plainHead
  /ui/{file}:
    parameters:
      - { name: file, in: path, required: true, description: The path of a file that the console loads., schema: { type: string }, example: favicon.svg }
    get:
      tags: [documentation]
      operationId: getConsoleFile
      summary: Get a script, style sheet or image for the console
      responses:
        '200':
          description: The file.
          headers: *fileHeaders
          content:
            text/javascript: { schema: { type: string } }
            text/css: { schema: { type: string } }
            image/svg+xml: { schema: { type: string } }
        '304': *sameFile
        '404': *noConsole
    head:
      tags: [documentation]
      operationId: headConsoleFile
      summary: Get only the headers of the GET response
      responses: *plainHead
  /docs:
    get:
      tags: [documentation]
      operationId: getDocsRedirect
      summary: Redirect to /docs/
      responses:
        '302': *toPage
    head:
      tags: [documentation]
      operationId: headDocsRedirect
      summary: Get only the headers of the GET response
      responses: *plainHead
  /docs/:
    get:
      tags: [documentation]
      operationId: getDocs
      summary: Open the interactive API reference
      description: The page loads nothing from other servers.
      responses:
        '200':
          description: The page.
          content:
            text/html: { schema: { type: string } }
    head:
      tags: [documentation]
      operationId: headDocs
      summary: Get only the headers of the GET response
      responses: *plainHead
  /docs/{file}:
    parameters:
      - { name: file, in: path, required: true, description: The name of a file that the page loads., schema: { type: string }, example: start.js }
    get:
      tags: [documentation]
      operationId: getDocsFile
      summary: Get a script or style sheet for the interactive API reference
      responses:
        '200':
          description: The file.
          content:
            text/javascript: { schema: { type: string } }
            text/css: { schema: { type: string } }
        '404':
          description: There is no such file.
    head:
      tags: [documentation]
      operationId: headDocsFile
      summary: Get only the headers of the GET response
      responses: *plainHead
  /openapi.yaml:
    get:
      tags: [documentation]
      operationId: getDocument
      summary: Get the OpenAPI document in YAML
      responses:
        '200':
          description: The document in YAML.
          content:
            application/yaml:
              x-ogen-raw-response: true # ogen has no decoder for YAML
              schema: { type: object }
    head:
      tags: [documentation]
      operationId: headDocument
      summary: Get only the headers of the GET response
      responses: *plainHead
  /openapi.json:
    get:
      tags: [documentation]
      operationId: getDocumentJSON
      summary: Get the OpenAPI document in JSON
      responses:
        '200':
          description: The document in JSON, for tools that cannot read YAML.
          content:
            application/json:
              schema: { type: object }
    head:
      tags: [documentation]
      operationId: headDocumentJSON
      summary: Get only the headers of the GET response
      responses: *plainHead
  /openapi-app.json:
    get:
      tags: [documentation]
      operationId: getAppDocument
      summary: Get the small OpenAPI document for applications
      description: It has only the everyday requests, in a form that generators translate correctly with their default options.
      responses:
        '200':
          description: The document in JSON.
          content:
            application/json:
              schema: { type: object }
    head:
      tags: [documentation]
      operationId: headAppDocument
      summary: Get only the headers of the GET response
      responses: *plainHead

  /v3/keys/{key}:
    summary: A key of the v3 API
    parameters:
      - name: key
        in: path
        required: true
        description: The exact key or prefix. A leading slash is part of the key, so the key `/a` is at `/v3/keys//a`.
        schema: { type: string }
        example: example-message
    put:
      tags: [flat keys]
      operationId: putFlatKey
      summary: Write a key
      x-curl: |
        $ curl -X PUT http://127.0.0.1:2379/v3/keys/example/color -d blue
        {"key":"example/color","createRevision":2,"modRevision":2,"version":1}
        $ curl -X PUT http://127.0.0.1:2379/v3/keys/example/color -d green -H 'If-Match: "2"'
        {"key":"example/color","createRevision":2,"modRevision":3,"version":2}
      description: The request body is stored as the value, regardless of its media type. If you set neither `ttl` nor `lease`, the key does not expire, even if it had a lease before.
      parameters: &flatPutParameters
        - name: ttl
          in: query
          description: Attach the key to a new lease with this TTL, in seconds or as a duration such as `1m30s`.
          schema: { type: string }
        - name: lease
          in: query
          description: Attach the key to the lease with this decimal ID.
          schema: { type: string }
        - $ref: '#/components/parameters/flatIfMatch'
        - $ref: '#/components/parameters/flatIfNoneMatch'
      requestBody: &flatPutBody
        content:
          text/plain: { schema: { type: string }, example: Hello world }
          application/octet-stream: { schema: { type: string, format: binary } }
      responses: &flatPutResponses
        '200': { $ref: '#/components/responses/FlatPut' }
        '201': { $ref: '#/components/responses/FlatPut' }
        '401': { $ref: '#/components/responses/FlatUnauthorized' }
        '403': { $ref: '#/components/responses/FlatForbidden' }
        '412': { $ref: '#/components/responses/FlatConflict' }
        default: { $ref: '#/components/responses/V3Error' }
    get:
      tags: [flat keys]
      operationId: getFlatKey
      summary: Read a value, list a prefix, or wait for changes
      x-curl: |
        $ curl http://127.0.0.1:2379/v3/keys/example/color
        green
        $ curl 'http://127.0.0.1:2379/v3/keys/example/?prefix=true'
        {"revision":3,"kvs":[{"key":"example/color","value":"green","createRevision":2,"modRevision":3,"version":2}]}
        $ curl 'http://127.0.0.1:2379/v3/keys/example/?prefix=true&wait=true&revision=3'
        {"revision":3,"events":[{"type":"put","key":"example/color","value":"green","createRevision":2,"modRevision":3,"version":2}]}
      description: |
        By default, the response body is just the value. If you set `prefix`, it is a page of keys in byte order. Follow the `Link` header
        until a response has none. All pages show the same revision.

        If you set `wait`, the response contains the next changes. The changes of one revision are never split across responses. To continue
        without gaps or duplicates, follow the `Link` header. If you also send `Accept: text/event-stream`, the changes arrive as
        server-sent events named `put` and `delete`.

        If the requested revision has been compacted, the request fails with 410 Gone. A stream of server-sent events reports this with a
        `compacted` event.
      parameters: &flatReadParameters
        - $ref: '#/components/parameters/flatPrefix'
        - name: revision
          in: query
          description: Read the keys as they were at this revision. If you set `wait`, this is the first revision to watch.
          schema: { type: integer, format: int64, minimum: 1 }
        - $ref: '#/components/parameters/atTime'
        - name: serializable
          in: query
          description: Read this member's local replica. This works without a quorum, but may return stale data.
          schema: { type: boolean }
        - name: limit
          in: query
          description: The maximum number of keys and prefixes in a page. The default is 1,000. A page also ends when it reaches 4 MiB.
          schema: { type: integer, minimum: 1, maximum: 10000 }
        - name: after
          in: query
          description: Start the page after this key, or after this entry of `prefixes`.
          schema: { type: string }
        - name: keysOnly
          in: query
          description: Omit the values from listings and events.
          schema: { type: boolean }
        - name: delimiter
          in: query
          description: >-
            Group keys like directories. A key that contains this text after the prefix is not listed. Instead, its beginning, up to and
            including the delimiter, appears once in `prefixes`. For example, with the prefix `app/` and the delimiter `/`, the key
            `app/db/host` appears as `app/db/`.
          schema: { type: string, minLength: 1 }
        - name: leases
          in: query
          description: Include `lease` and `ttl` for each listed key that has a lease, even if you set `keysOnly`.
          schema: { type: boolean }
        - name: q
          in: query
          description: List only the keys that match this search text. A page can be empty even though more pages follow.
          schema: { type: string, minLength: 1, maxLength: 1024 }
        - name: in
          in: query
          description: Where to search.
          schema: { type: string, enum: [key, value, both], default: both }
        - name: match
          in: query
          description: With `glob`, the pattern must match the whole key. `*` matches any text, including slashes, and `?` matches one character.
          schema: { type: string, enum: [substring, glob], default: substring }
        - name: case
          in: query
          description: Whether the search is case-sensitive.
          schema: { type: string, enum: [exact, ignore], default: exact }
        - name: count
          in: query
          description: Return only the number of keys that have the prefix.
          schema: { type: boolean }
        - name: wait
          in: query
          description: Wait for changes to the key or prefix.
          schema: { type: boolean }
        - name: timeout
          in: query
          description: If nothing changes within this time, stop waiting and respond with 204 No Content.
          schema: { type: string }
        - name: heartbeat
          in: query
          description: How often an idle stream of server-sent events sends a new event ID. The default is 15 seconds.
          schema: { type: string }
        - name: maxStale
          in: query
          description: >-
            The longest time, such as `15s`, that the member may go without a quorum confirming that its data is current. After that, the
            request fails with 503 Service Unavailable, or the stream ends. Use it with `wait`. The default is the member's
            `--max-stale` of 15 s, and 0 accepts data of any age.
          schema: { type: string }
        - name: Last-Event-ID
          in: header
          description: Resume a stream of server-sent events after this revision. It takes precedence over `revision`.
          schema: { type: integer, format: int64, minimum: 0 }
        - $ref: '#/components/parameters/flatIfMatch'
        - $ref: '#/components/parameters/flatIfNoneMatch'
      responses:
        '200': { $ref: '#/components/responses/FlatValue' }
        '204': { $ref: '#/components/responses/FlatNothing' }
        '304': { $ref: '#/components/responses/FlatNothing' }
        '401': { $ref: '#/components/responses/FlatUnauthorized' }
        '403': { $ref: '#/components/responses/FlatForbidden' }
        '404': { $ref: '#/components/responses/FlatReadError' }
        '410': { $ref: '#/components/responses/FlatReadError' }
        '412': { $ref: '#/components/responses/FlatConflict' }
        default: { $ref: '#/components/responses/V3Error' }
    head: { tags: [flat keys], operationId: headFlatKey, summary: Get only the headers, parameters: *flatReadParameters, responses: *plainHead }
    delete:
      tags: [flat keys]
      operationId: deleteFlatKey
      summary: Delete a key, or all keys with a prefix
      x-curl: |
        $ curl -X DELETE 'http://127.0.0.1:2379/v3/keys/example/?prefix=true'
        {"revision":4,"deleted":1}
      parameters:
        - $ref: '#/components/parameters/flatPrefix'
        - $ref: '#/components/parameters/flatIfMatch'
      responses: &flatDeleteResponses
        '200': { $ref: '#/components/responses/FlatDeleted' }
        '401': { $ref: '#/components/responses/FlatUnauthorized' }
        '403': { $ref: '#/components/responses/FlatForbidden' }
        '404': { $ref: '#/components/responses/V3Error' }
        '412': { $ref: '#/components/responses/FlatConflict' }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/keys:
    summary: All v3 keys, or a key given in the query string
    parameters:
      - name: key
        in: query
        description: The key or prefix. Use this parameter instead of `/v3/keys/{key}` if a proxy might rewrite the path.
        schema: { type: string }
        example: example-message
    put:
      tags: [flat keys]
      operationId: putFlatKeyByQuery
      summary: Write a key given in the query string
      description: The `key` parameter is required.
      parameters: *flatPutParameters
      requestBody: *flatPutBody
      responses: *flatPutResponses
    get:
      tags: [flat keys]
      operationId: getFlatKeys
      summary: List all keys, or wait for any change
      description: Set `prefix=true` to select all keys, or set `key` to select one key or prefix. You must set at least one of them.
      parameters: *flatReadParameters
      responses:
        '200': { $ref: '#/components/responses/FlatRead' }
        '204': { $ref: '#/components/responses/FlatNothing' }
        '304': { $ref: '#/components/responses/FlatNothing' }
        '401': { $ref: '#/components/responses/FlatUnauthorized' }
        '403': { $ref: '#/components/responses/FlatForbidden' }
        '404': { $ref: '#/components/responses/FlatReadError' }
        '410': { $ref: '#/components/responses/FlatReadError' }
        '412': { $ref: '#/components/responses/FlatConflict' }
        default: { $ref: '#/components/responses/V3Error' }
    head: { tags: [flat keys], operationId: headFlatKeys, summary: Get only the headers, parameters: *flatReadParameters, responses: *plainHead }
    delete:
      tags: [flat keys]
      operationId: deleteFlatKeys
      summary: Delete all keys
      description: If you set `key`, only that key or prefix is deleted.
      parameters:
        - $ref: '#/components/parameters/flatPrefix'
        - name: all
          in: query
          description: Confirm that you want to delete all keys. This is required when the prefix is empty, so that an unset shell variable cannot delete everything.
          schema: { type: boolean }
      responses: *flatDeleteResponses

  /v3/kv/range:
    post:
      tags: [v3]
      operationId: v3Range
      summary: Read a key or a range of keys
      x-grpc: /etcdserverpb.KV/Range
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3RangeRequest' }, example: { key: ZXhhbXBsZQ== } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3RangeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/put:
    post:
      tags: [v3]
      operationId: v3Put
      summary: Set a key
      x-grpc: /etcdserverpb.KV/Put
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3PutRequest' }, example: { key: ZXhhbXBsZQ==, value: YmFy } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3PutResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/deleterange:
    post:
      tags: [v3]
      operationId: v3DeleteRange
      summary: Delete a key or a range of keys
      x-grpc: /etcdserverpb.KV/DeleteRange
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3DeleteRangeRequest' }, example: { key: ZXhhbXBsZQ== } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3DeleteRangeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/txn:
    post:
      tags: [v3]
      operationId: v3Txn
      summary: Run a transaction that compares, reads and writes in one revision
      x-grpc: /etcdserverpb.KV/Txn
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3TxnRequest' }, example: { compare: [{ key: ZXhhbXBsZQ==, target: VALUE, value: YmFy }], success: [{ request_put: { key: ZXhhbXBsZQ==, value: YmF6 } }] } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3TxnResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/compaction:
    post:
      tags: [v3]
      operationId: v3Compact
      summary: Compact the history before a revision
      x-grpc: /etcdserverpb.KV/Compact
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3CompactionRequest' }, example: { revision: '1' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3CompactionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/watch:
    post:
      tags: [v3]
      operationId: v3Watch
      summary: Watch keys for changes
      x-grpc: /etcdserverpb.Watch/Watch
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3WatchRequest' }, example: { create_request: { key: ZXhhbXBsZQ== } } } } }
      responses:
        '200': { description: A stream with one response on each line., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3WatchResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/lease/grant:
    post:
      tags: [v3]
      operationId: v3LeaseGrant
      summary: Grant a lease
      x-grpc: /etcdserverpb.Lease/LeaseGrant
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseGrantRequest' }, example: { TTL: '60' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseGrantResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lease/revoke:
    post:
      tags: [v3]
      operationId: v3LeaseRevoke
      summary: Revoke a lease and delete its keys
      x-grpc: /etcdserverpb.Lease/LeaseRevoke
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeRequest' }, example: { ID: '7587869753155676165' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/lease/revoke:
    post:
      tags: [v3]
      operationId: v3KVLeaseRevoke
      summary: Revoke a lease and delete its keys
      x-grpc: /etcdserverpb.Lease/LeaseRevoke
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeRequest' }, example: { ID: '7587869753155676165' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lease/keepalive:
    post:
      tags: [v3]
      operationId: v3LeaseKeepAlive
      summary: Renew leases
      x-grpc: /etcdserverpb.Lease/LeaseKeepAlive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseKeepAliveRequest' }, example: { ID: '7587869753155676165' } } } }
      responses:
        '200': { description: A stream with one response on each line., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3LeaseKeepAliveResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/lease/timetolive:
    post:
      tags: [v3]
      operationId: v3LeaseTimeToLive
      summary: Show a lease's remaining TTL and its keys
      x-grpc: /etcdserverpb.Lease/LeaseTimeToLive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveRequest' }, example: { ID: '7587869753155676165' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/lease/timetolive:
    post:
      tags: [v3]
      operationId: v3KVLeaseTimeToLive
      summary: Show a lease's remaining TTL and its keys
      x-grpc: /etcdserverpb.Lease/LeaseTimeToLive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveRequest' }, example: { ID: '7587869753155676165' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lease/leases:
    post:
      tags: [v3]
      operationId: v3LeaseLeases
      summary: List the leases
      x-grpc: /etcdserverpb.Lease/LeaseLeases
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseLeasesRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseLeasesResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/lease/leases:
    post:
      tags: [v3]
      operationId: v3KVLeaseLeases
      summary: List the leases
      x-grpc: /etcdserverpb.Lease/LeaseLeases
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseLeasesRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseLeasesResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lock/lock:
    post:
      tags: [v3]
      operationId: v3Lock
      summary: Wait for a lock and acquire it
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if the lease does not exist, or expires while you wait.
      x-grpc: /v3lockpb.Lock/Lock
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LockRequest' }, example: { name: ZXhhbXBsZS1qb2I= } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LockResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lock/unlock:
    post:
      tags: [v3]
      operationId: v3Unlock
      summary: Release a lock
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if `key` is empty (`etcdserver: key is not provided`).
      x-grpc: /v3lockpb.Lock/Unlock
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3UnlockRequest' }, example: { key: ZXhhbXBsZS1qb2IvMQ== } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3UnlockResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/campaign:
    post:
      tags: [v3]
      operationId: v3Campaign
      summary: Wait to become the leader of an election
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if the lease does not exist.
      x-grpc: /v3electionpb.Election/Campaign
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3CampaignRequest' }, example: { name: ZXhhbXBsZS1tYWlu, value: aG9zdC1h } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3CampaignResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/proclaim:
    post:
      tags: [v3]
      operationId: v3Proclaim
      summary: Change the value of the leader
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if you are not the leader (`election: not leader`), if `leader`
        is missing (`"leader" field must be provided`), or if its `key` is empty (`etcdserver: key is not provided`).
      x-grpc: /v3electionpb.Election/Proclaim
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3ProclaimRequest' }, example: { leader: { name: ZXhhbXBsZS1tYWlu, key: ZXhhbXBsZS1tYWluLzE=, rev: '2', lease: '1' }, value: aG9zdC1i } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3ProclaimResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/leader:
    post:
      tags: [v3]
      operationId: v3Leader
      summary: Show the leader of an election
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if the election has no leader (`election: no leader`).
      x-grpc: /v3electionpb.Election/Leader
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderRequest' }, example: { name: ZXhhbXBsZS1tYWlu } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/observe:
    post:
      tags: [v3]
      operationId: v3Observe
      summary: Watch the leader of an election
      x-grpc: /v3electionpb.Election/Observe
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderRequest' }, example: { name: ZXhhbXBsZS1tYWlu } } } }
      responses:
        '200': { description: A stream with one response on each line., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3LeaderResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/election/resign:
    post:
      tags: [v3]
      operationId: v3Resign
      summary: Resign the leadership
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if `leader` is missing (`"leader" field must be provided`), or
        if its `key` is empty (`etcdserver: key is not provided`).
      x-grpc: /v3electionpb.Election/Resign
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3ResignRequest' }, example: { leader: { name: ZXhhbXBsZS1tYWlu, key: ZXhhbXBsZS1tYWluLzE=, rev: '2', lease: '1' } } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3ResignResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/cluster/member/list:
    post:
      tags: [v3]
      operationId: v3MemberList
      summary: List the members
      x-grpc: /etcdserverpb.Cluster/MemberList
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberListRequest' }, example: { linearizable: true } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberListResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/cluster/member/add:
    post:
      tags: [v3]
      operationId: v3MemberAdd
      summary: Add a member or a learner
      x-grpc: /etcdserverpb.Cluster/MemberAdd
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberAddRequest' }, example: { peerURLs: ['http://HOST:PORT'], isLearner: true } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberAddResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/cluster/member/update:
    post:
      tags: [v3]
      operationId: v3MemberUpdate
      summary: Change the peer URLs of a member
      x-grpc: /etcdserverpb.Cluster/MemberUpdate
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberUpdateRequest' }, example: { ID: '5945509546540333359', peerURLs: ['http://10.0.0.4:2380'] } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberUpdateResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/cluster/member/promote:
    post:
      tags: [v3]
      operationId: v3MemberPromote
      summary: Promote a learner to a voting member
      x-grpc: /etcdserverpb.Cluster/MemberPromote
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberPromoteRequest' }, example: { ID: '5945509546540333359' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberPromoteResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/cluster/member/remove:
    post:
      tags: [v3]
      operationId: v3MemberRemove
      summary: Remove a member
      x-grpc: /etcdserverpb.Cluster/MemberRemove
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberRemoveRequest' }, example: { ID: '5945509546540333359' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberRemoveResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/status:
    post:
      tags: [v3]
      operationId: v3Status
      summary: Show this member's status
      x-grpc: /etcdserverpb.Maintenance/Status
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3StatusRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3StatusResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/alarm:
    post:
      tags: [v3]
      operationId: v3Alarm
      summary: List, raise or clear alarms
      x-grpc: /etcdserverpb.Maintenance/Alarm
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AlarmRequest' }, example: { action: GET } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AlarmResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/defragment:
    post:
      tags: [v3]
      operationId: v3Defragment
      summary: Reclaim unused disk space now
      x-grpc: /etcdserverpb.Maintenance/Defragment
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3DefragmentRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3DefragmentResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/hash:
    post:
      tags: [v3]
      operationId: v3Hash
      summary: Hash this member's store
      x-grpc: /etcdserverpb.Maintenance/Hash
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3HashRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3HashResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/hashkv:
    post:
      tags: [v3]
      operationId: v3HashKV
      summary: Hash the keys at a revision, to compare members
      x-grpc: /etcdserverpb.Maintenance/HashKV
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3HashKVRequest' }, example: { revision: '0' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3HashKVResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/maintenance/snapshot:
    post:
      tags: [v3]
      operationId: v3Snapshot
      summary: Stream a backup of the cluster
      description: >-
        To build a file for `witan restore`, decode the `blob` of each line and concatenate the results. `remaining_bytes` is a lower bound,
        and is present in every line except the last.
      x-grpc: /etcdserverpb.Maintenance/Snapshot
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3SnapshotRequest' } } } }
      responses:
        '200': { description: A stream with one response on each line., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3SnapshotResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/maintenance/transfer-leadership:
    post:
      tags: [v3]
      operationId: v3MoveLeader
      summary: Transfer the leadership to another member
      x-grpc: /etcdserverpb.Maintenance/MoveLeader
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MoveLeaderRequest' }, example: { targetID: '5945509546540333359' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MoveLeaderResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/whoami:
    get:
      tags: [v3]
      operationId: v3Whoami
      summary: Show your user and permissions in the v3 API
      x-curl: |
        $ curl http://127.0.0.1:2379/v3/auth/whoami
        {"enabled":false,"locked":false,"user":"","method":"none","roles":[],"root":true,"permissions":{"read":[{"key":"AA==","range_end":"AA=="}],"write":[{"key":"AA==","range_end":"AA=="}]}}
      description: You can call this route without credentials. Not in etcd.
      responses:
        '200':
          description: Your identity and permissions.
          content:
            application/json:
              schema:
                type: object
                required: [enabled, locked, user, method, roles, root, permissions]
                properties:
                  enabled: { type: boolean, description: Whether authentication is enabled in the v3 API. }
                  locked: { type: boolean, description: Whether all access to the v3 keys is blocked because authentication is enabled only in the v2 API. }
                  guardedBy: { type: string, description: Set to `v2` if the v2 users control access to the v3 keys. The response then shows your v2 user and roles. }
                  user: { type: string, description: Your v3 user name. Empty if you sent no credentials or authentication is disabled. }
                  method: { type: string, description: 'How you authenticated: `password`, `token`, `certificate` or `none`.' }
                  roles: { type: array, items: { type: string } }
                  root: { type: boolean, description: Whether you may make calls that require the `root` role. }
                  permissions:
                    type: object
                    properties:
                      read: &flatRanges
                        type: array
                        description: The key ranges of all your roles, merged and sorted. A `range_end` of one zero byte means that the range has no upper bound.
                        items: { type: object, properties: { key: { type: string, format: byte }, range_end: { type: string, format: byte } } }
                      write: *flatRanges
        '401':
          description: Authentication is enabled, and the password is wrong or the token is no longer valid.
          content: { application/json: { schema: { $ref: '#/components/schemas/V3Error' } } }
        default: { $ref: '#/components/responses/V3Error' }
    head:
      tags: [v3]
      operationId: headV3Whoami
      summary: Get only the headers of the GET response
      responses: *plainHead
  /v3/auth/status:
    post:
      tags: [v3]
      operationId: v3AuthStatus
      summary: Check whether authentication is enabled
      x-grpc: /etcdserverpb.Auth/AuthStatus
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthStatusRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthStatusResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/enable:
    post:
      tags: [v3]
      operationId: v3AuthEnable
      summary: Enable authentication
      x-grpc: /etcdserverpb.Auth/AuthEnable
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthEnableRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthEnableResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/disable:
    post:
      tags: [v3]
      operationId: v3AuthDisable
      summary: Disable authentication
      x-grpc: /etcdserverpb.Auth/AuthDisable
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthDisableRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthDisableResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/authenticate:
    post:
      tags: [v3]
      operationId: v3Authenticate
      summary: Log in, and get a token
      description: >-
        As in etcd, the call fails with 500 Internal Server Error and code 2 if the user was created with `no_password`.
      x-grpc: /etcdserverpb.Auth/Authenticate
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthenticateRequest' }, example: { name: example-user, password: correct horse } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthenticateResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/add:
    post:
      tags: [v3]
      operationId: v3UserAdd
      summary: Add a user
      x-grpc: /etcdserverpb.Auth/UserAdd
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserAddRequest' }, example: { name: example-user, password: correct horse } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserAddResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/get:
    post:
      tags: [v3]
      operationId: v3UserGet
      summary: Get the roles of a user
      x-grpc: /etcdserverpb.Auth/UserGet
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGetRequest' }, example: { name: example-user } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGetResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/list:
    post:
      tags: [v3]
      operationId: v3UserList
      summary: List the users
      x-grpc: /etcdserverpb.Auth/UserList
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserListRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserListResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/delete:
    post:
      tags: [v3]
      operationId: v3UserDelete
      summary: Delete a user
      x-grpc: /etcdserverpb.Auth/UserDelete
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserDeleteRequest' }, example: { name: example-user } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserDeleteResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/changepw:
    post:
      tags: [v3]
      operationId: v3UserChangePassword
      summary: Change the password of a user
      x-grpc: /etcdserverpb.Auth/UserChangePassword
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserChangePasswordRequest' }, example: { name: example-user, password: battery staple } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserChangePasswordResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/grant:
    post:
      tags: [v3]
      operationId: v3UserGrantRole
      summary: Grant a role to a user
      x-grpc: /etcdserverpb.Auth/UserGrantRole
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGrantRoleRequest' }, example: { user: example-user, role: example-role } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGrantRoleResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/revoke:
    post:
      tags: [v3]
      operationId: v3UserRevokeRole
      summary: Revoke a role from a user
      x-grpc: /etcdserverpb.Auth/UserRevokeRole
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserRevokeRoleRequest' }, example: { name: example-user, role: example-role } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserRevokeRoleResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/add:
    post:
      tags: [v3]
      operationId: v3RoleAdd
      summary: Add a role
      x-grpc: /etcdserverpb.Auth/RoleAdd
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleAddRequest' }, example: { name: example-role } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleAddResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/get:
    post:
      tags: [v3]
      operationId: v3RoleGet
      summary: Get the permissions of a role
      x-grpc: /etcdserverpb.Auth/RoleGet
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGetRequest' }, example: { role: example-role } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGetResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/list:
    post:
      tags: [v3]
      operationId: v3RoleList
      summary: List the roles
      x-grpc: /etcdserverpb.Auth/RoleList
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleListRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleListResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/delete:
    post:
      tags: [v3]
      operationId: v3RoleDelete
      summary: Delete a role
      x-grpc: /etcdserverpb.Auth/RoleDelete
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleDeleteRequest' }, example: { role: example-role } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleDeleteResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/grant:
    post:
      tags: [v3]
      operationId: v3RoleGrantPermission
      summary: Grant a role a permission on a key or range
      x-grpc: /etcdserverpb.Auth/RoleGrantPermission
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGrantPermissionRequest' }, example: { name: example-role, perm: { permType: READ, key: ZXhhbXBsZQ== } } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGrantPermissionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/revoke:
    post:
      tags: [v3]
      operationId: v3RoleRevokePermission
      summary: Revoke a permission from a role
      x-grpc: /etcdserverpb.Auth/RoleRevokePermission
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleRevokePermissionRequest' }, example: { role: example-role, key: ZXhhbXBsZQ== } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleRevokePermissionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/{call}:
    parameters: &v3Parameters
      - { name: call, in: path, required: true, description: "The rest of the call's path, such as `kv/range`.", schema: { type: string }, example: kv/range }
    post:
      tags: [v3]
      operationId: postV3
      summary: Unsupported and unknown calls
      description: etcd's downgrade calls are rejected, in most cases with 501 Not Implemented. Unknown calls fail with 404 Not Found.
      responses: &v3Responses
        '501': { $ref: '#/components/responses/V3Error' }
        default: { $ref: '#/components/responses/V3Error' }
    get: { tags: [v3], operationId: getV3, summary: Unsupported and unknown calls, responses: *v3Responses }
    head: { tags: [v3], operationId: headV3, summary: Get only the status code, responses: *plainHead }
  /v3beta/{call}:
    parameters: *v3Parameters
    post:
      tags: [v3]
      operationId: postV3beta
      summary: An alias of /v3 for older clients
      requestBody: &v3AnyRequest { content: { application/json: { schema: { type: object }, example: { key: ZXhhbXBsZQ== } } } }
      responses: &v3AnyResponses
        '200': { description: The response., content: { application/json: { schema: { type: object } } } }
        '501': { $ref: '#/components/responses/V3Error' }
        default: { $ref: '#/components/responses/V3Error' }
    get: { tags: [v3], operationId: getV3beta, summary: An alias of /v3 for older clients, responses: *v3Responses }
    head: { tags: [v3], operationId: headV3beta, summary: Get only the status code, responses: *plainHead }
  /v3alpha/{call}:
    parameters: *v3Parameters
    post: { tags: [v3], operationId: postV3alpha, summary: An alias of /v3 for older clients, requestBody: *v3AnyRequest, responses: *v3AnyResponses }
    get: { tags: [v3], operationId: getV3alpha, summary: An alias of /v3 for older clients, responses: *v3Responses }
    head: { tags: [v3], operationId: headV3alpha, summary: Get only the status code, responses: *plainHead }

  /version:
    get:
      tags: [health]
      operationId: getVersion
      summary: Show the etcd version that witan reports to clients
      description: A cluster that was created without the v3 API reports 2.3.8 and omits `storage`. To report another version, set `--etcd-version`.
      x-curl: |
        $ curl http://127.0.0.1:2379/version
        {"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}
      responses:
        '200':
          description: The versions that clients and tools check.
          content:
            application/json:
              schema:
                type: object
                required: [etcdserver, etcdcluster]
                properties:
                  etcdserver: { type: string }
                  etcdcluster: { type: string }
                  storage: { type: string }
              example: { etcdserver: 3.7.4, etcdcluster: 3.7.0, storage: 3.7.0 }
    head:
      tags: [health]
      operationId: headVersion
      summary: Get only the headers of the GET response
      responses: *plainHead
  /health:
    get:
      tags: [health]
      operationId: getHealth
      summary: Check whether the member can reach a quorum
      description: As in etcd, `?serializable=true` skips the quorum check. `?exclude=NOSPACE` ignores the NOSPACE alarm and a full disk.
      x-curl: |
        $ curl http://127.0.0.1:2379/health
        {"health":"true"}
      responses:
        '200': &health
          description: >-
            A healthy member returns `{"health":"true"}`. If there is no quorum, the disk is nearly full, or an alarm is active, it returns
            `"false"` with 503 Service Unavailable. In the last two cases, the body includes a `reason`.
          content:
            text/plain:
              schema: { type: string }
              example: '{"health":"true"}'
            application/json:
              schema:
                type: object
                properties:
                  health: { type: string, enum: ['true', 'false'] }
                  reason: { type: string }
        '503': *health
    head:
      tags: [health]
      operationId: headHealth
      summary: Get only the status code
      responses: *plainHead
  /metrics:
    get:
      tags: [health]
      operationId: getMetrics
      summary: Get Prometheus metrics
      description: The metrics cover only the member or gateway that receives the request. They are listed in `docs/monitoring.md`.
      responses:
        '200':
          description: The metrics in the Prometheus text format.
          content:
            text/plain:
              schema: { type: string }
              example: "# TYPE witan_has_leader gauge\nwitan_has_leader 1\n"
        '503':
          description: The server is already handling eight other requests for metrics.
          content:
            text/plain:
              schema: { type: string }
              example: "Limit of concurrent requests reached (8), try again later.\n"
    head:
      tags: [health]
      operationId: headMetrics
      summary: Get only the status code
      responses: *plainHead
  /config/local/log:
    put:
      tags: [health]
      operationId: setLogLevel
      summary: Change the log level
      description: The new level applies to the member or gateway that receives the request, until it restarts. A gateway accepts this request only from a loopback address.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [Level]
              properties:
                Level: { type: string, description: 'CRITICAL, ERROR, WARNING, NOTICE, INFO, DEBUG or TRACE (case-insensitive).' }
            example: { Level: INFO }
      responses:
        '204': { description: The log level was changed. }
        '400': { $ref: '#/components/responses/Message' }
        '401': { $ref: '#/components/responses/Message' }
        '403': { $ref: '#/components/responses/Message' }
  /debug/pprof/{profile}:
    parameters:
      - name: profile
        in: path
        required: true
        description: 'The profile to return: `profile` (CPU), `trace`, `heap`, `allocs`, `goroutine`, or another name listed at `/debug/pprof/`. `cmdline` and `symbol` are not supported.'
        schema: { type: string }
        example: heap
    get:
      tags: [operations]
      operationId: getProfile
      summary: Get a Go runtime profile
      description: |
        For example, run `go tool pprof http://127.0.0.1:2379/debug/pprof/heap`. The member must run with `--enable-pprof`. If
        authentication is enabled, you need the `root` role. A gateway forwards the request to a member.
      parameters:
        - name: seconds
          in: query
          description: How many seconds to measure. The default is 30 for `profile` and 1 for `trace`. If you set it for another profile, the result shows what changed during that time.
          schema: { type: integer, minimum: 1 }
        - name: debug
          in: query
          description: Set this to 1 or 2 for text output. It does not apply to `profile` and `trace`.
          schema: { type: integer }
      responses:
        '200':
          description: The profile.
          content:
            application/octet-stream:
              schema: { type: string, format: binary }
            text/plain:
              schema: { type: string }
        '400':
          description: A parameter is invalid.
          content: &profileError
            text/plain:
              schema: { type: string }
        '401': { $ref: '#/components/responses/Message' }
        '404':
          description: There is no such profile, or `--enable-pprof` is not set.
          content: *profileError
        '500':
          description: Another CPU profile or trace is being recorded.
          content: *profileError
    head:
      tags: [operations]
      operationId: headProfile
      summary: Get only the status code
      responses: *plainHead
  /livez:
    get:
      tags: [health]
      operationId: getLive
      summary: Check whether the process is alive
      x-curl: |
        $ curl http://127.0.0.1:2379/livez
        {"status":"ok"}
      description: This route responds even while the member is starting, so a supervisor can restart the process if there is no response.
      parameters:
        - &verbose
          name: verbose
          in: query
          description: List the result of every check. You can write `?verbose` without a value.
          allowEmptyValue: true
          schema: { type: boolean }
        - &exclude
          name: exclude
          in: query
          description: The name of a check to skip. etcd's name `linearizable_read` skips `started`, `leader` and `quorum`. Unknown names are ignored.
          schema: { type: array, items: { type: string } }
      responses:
        '200': &ok
          description: All checks have passed.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Probe' }
              example: { status: ok }
    head:
      tags: [health]
      operationId: headLive
      summary: Get only the status code
      responses: *plainHead
  /readyz:
    get:
      tags: [health]
      operationId: getReady
      summary: Check whether the server is ready for clients
      x-curl: |
        $ curl http://127.0.0.1:2379/readyz
        {"status":"ok"}
      parameters:
        - *verbose
        - *exclude
        - name: include
          in: query
          description: The name of an optional check that must also pass. `non_learner` is always optional. `disk` is optional for Kubernetes probes and for requests to `--listen-metrics-urls`.
          schema: { type: array, items: { type: string } }
      responses:
        '200': *ok
        '503':
          description: A check has failed.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Probe' }
              example: { status: failed, reasons: [the server is shutting down] }
    head:
      tags: [health]
      operationId: headReady
      summary: Get only the status code
      responses: *plainHead
  /livez/{check}:
    parameters:
      - name: check
        in: path
        required: true
        description: Either `serving`, or etcd's name for the same check, `serializable_read`.
        schema: { type: string }
        example: serializable_read
    get:
      tags: [health]
      operationId: getLiveCheck
      summary: Run one liveness check
      x-curl: |
        $ curl http://127.0.0.1:2379/livez/serializable_read
        ok
      parameters: [*verbose]
      responses:
        '200': &checkPassed
          description: The check has passed.
          content:
            text/plain:
              schema: { type: string }
              example: "ok\n"
        '404': &noCheck
          description: There is no such check.
          content:
            text/plain:
              schema: { type: string }
    head:
      tags: [health]
      operationId: headLiveCheck
      summary: Get only the status code
      responses: *plainHead
  /readyz/{check}:
    parameters:
      - name: check
        in: path
        required: true
        description: "A check that `/readyz?verbose` lists, or one of etcd's checks: `data_corruption`, `serializable_read`, `linearizable_read` or `non_learner`."
        schema: { type: string }
        example: linearizable_read
    get:
      tags: [health]
      operationId: getReadyCheck
      summary: Run one readiness check
      description: A gateway runs the `shutdown` and `members` checks itself, and forwards all other checks to a member.
      x-curl: |
        $ curl http://127.0.0.1:2379/readyz/linearizable_read
        ok
      parameters: [*verbose]
      responses:
        '200': *checkPassed
        '404': *noCheck
        '503':
          description: The check has failed.
          content:
            text/plain:
              schema: { type: string }
              example: "[-]non_learner failed: not supported for learner\n\n"
    head:
      tags: [health]
      operationId: headReadyCheck
      summary: Get only the status code
      responses: *plainHead

components:
  securitySchemes:
    basic:
      type: http
      scheme: basic
      description: >-
        A user name and password, which are ignored while authentication is disabled. In the v2 API, requests without credentials have the
        role `guest`. Routes below `/v3` expect a v3 user. If authentication is enabled in only one API, that API's root administers both
        APIs. If the cluster is also unified, that API's users are valid in both.
    token:
      type: http
      scheme: bearer
      description: A v3 token from `/v3/auth/authenticate`. The word `Bearer` is optional.

  parameters:
    key:
      name: key
      in: path
      required: true
      description: The key, without its leading slash, such as `app/color`. In the URL, its slashes may be percent-encoded.
      schema: { type: string, maxLength: 32768 }
      example: example-message
    recursive:
      name: recursive
      in: query
      description: Include everything below the directory.
      schema: { type: boolean }
    sorted:
      name: sorted
      in: query
      description: Accepted for compatibility with etcd. Listings are always sorted.
      schema: { type: boolean }
    quorum:
      name: quorum
      in: query
      description: Make the read linearizable. Otherwise, the member reads its local replica, which may be stale.
      schema: { type: boolean }
    wait:
      name: wait
      in: query
      description: Wait for the next change before responding (a watch).
      schema: { type: boolean }
    waitIndex:
      name: waitIndex
      in: query
      description: The index at which the watch starts. Use it with `wait`.
      schema: { type: integer, format: int64, minimum: 0 }
    stream:
      name: stream
      in: query
      description: Keep the response open and send every change. Use it with `wait`.
      schema: { type: boolean }
    rawValue:
      name: raw
      in: query
      description: >-
        Return only the value, as `text/plain` if it is valid UTF-8 and otherwise as `application/octet-stream`. For a directory, the
        request fails with error code 102. Not in etcd.
      schema: { type: boolean }
    valueEncoding:
      name: encoding
      in: query
      description: Return values in base64, which preserves bytes that are not valid UTF-8. Not in etcd.
      schema: { type: string, enum: [base64] }
    limit:
      name: limit
      in: query
      description: The maximum number of nodes or events in a page. For events and searches, the default is 1,000. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 10000 }
    after:
      name: after
      in: query
      description: Start the page of a listing or search after this key. The key must be below the directory, but does not have to exist. Not in etcd.
      schema: { type: string }
    maxBytes:
      name: maxBytes
      in: query
      description: End the page once the body reaches this many bytes, or 4 MiB if that is less. The node or event that reaches the limit is still included. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    depth:
      name: depth
      in: query
      description: The number of levels to include in a recursive listing. Directories at the last level are listed without their `nodes`. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    keysOnly:
      name: keysOnly
      in: query
      description: Omit the values. Not in etcd.
      schema: { type: boolean }
    count:
      name: count
      in: query
      description: Return the number of nodes instead of listing them. Not in etcd.
      schema: { type: boolean }
    hidden:
      name: hidden
      in: query
      description: Include nodes whose names begin with `_`. Not in etcd.
      schema: { type: boolean }
    atIndex:
      name: atIndex
      in: query
      description: >-
        Read the tree as it was immediately after this index. 0 reads the current state. The request fails with error code 401 if that state
        is no longer in the history, or with error code 203 if this member has not reached the index. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    atTime:
      name: atTime
      in: query
      description: >-
        Read the keys as they were at this time (a point-in-time read), which requires a quorum. Pass an RFC 3339 timestamp, a time such as
        `2026-12-29 14:02` or `14:02`, or an age such as `10m` or `2d`. Times are in UTC unless you add an offset or a zone such as
        `[Europe/Berlin]`. The response gives the matching index in `X-Etcd-Index` (v2), or the revision in `X-Witan-Revision` (v3). If the
        history does not reach back that far, the request fails with error code 401 (v2) or 410 Gone (v3). Not in etcd.
      schema: { type: string }
    partial:
      name: partial
      in: query
      description: When you set `atIndex` or `atTime`, list the directory even if the history of some keys is missing. The `X-Witan-Unknown` header names those keys. Not in etcd.
      schema: { type: boolean }
    minIndex:
      name: minIndex
      in: query
      description: >-
        Wait until this member has reached this index before reading. If that takes longer than `timeout` (at most one minute), the request
        fails with 504 Gateway Timeout. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    timeout:
      name: timeout
      in: query
      description: >-
        How long to wait for a change or for `minIndex`, as `30s`, `1m30s` or a number of seconds. When this time has passed, a watch
        responds with 204 No Content, and a stream ends. Not in etcd.
      schema: { type: string }
    heartbeat:
      name: heartbeat
      in: query
      description: >-
        Send a heartbeat when a stream has been idle for this long (at least `100ms`). The heartbeat is a newline if you set `stream`, or a
        comment line for server-sent events. Not in etcd.
      schema: { type: string }
    prefix:
      name: prefix
      in: query
      description: The directory to read. Only whole path segments match, so `/a` does not include `/ab`.
      schema: { type: string, default: / }
    knownETags:
      name: If-None-Match
      in: header
      description: Respond with 304 Not Modified if the key has one of these ETags. For a key with a TTL, a JSON response is always sent in full. Not in etcd.
      schema: { type: string }
    lastEventID:
      name: Last-Event-ID
      in: header
      description: Resume a stream of server-sent events after this index. It takes precedence over `waitIndex`. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    value:
      name: value
      in: query
      description: The value to write. You can send it in the body instead.
      schema: { type: string }
    ttl:
      name: ttl
      in: query
      description: The number of seconds until the key expires. A write without `ttl` makes the key permanent.
      schema: { type: integer, format: int64, minimum: 0, maximum: 7000000000 }
    dir:
      name: dir
      in: query
      description: Treat the key as a directory.
      schema: { type: boolean }
    refresh:
      name: refresh
      in: query
      description: Set a new TTL without changing the value or notifying watchers.
      schema: { type: boolean }
    prevExist:
      name: prevExist
      in: query
      description: Require that the key exists (`true`) or does not exist (`false`).
      schema: { type: boolean }
    prevIndex:
      name: prevIndex
      in: query
      description: Require that the key has this `modifiedIndex`. 0 disables the condition.
      schema: { type: integer, format: int64, minimum: 0 }
    prevValue:
      name: prevValue
      in: query
      description: Require that the key has this value.
      schema: { type: string }
    noValueOnSuccess:
      name: noValueOnSuccess
      in: query
      description: On success, return only the action.
      schema: { type: boolean }
    rawBody:
      name: raw
      in: query
      description: Store the request body as the value, regardless of its media type. You must then send all parameters in the query string. Not in etcd.
      schema: { type: boolean }
    writeEncoding:
      name: encoding
      in: query
      description: Use base64 for `value`, `prevValue` and the values in the response. Not in etcd.
      schema: { type: string, enum: [base64] }
    ifMatch:
      name: If-Match
      in: header
      description: Require that the key has this `ETag` (strong or weak), like `prevIndex`. `*` requires only that the key exists, like `prevExist=true`. Not in etcd.
      schema: { type: string }
    ifAbsent:
      name: If-None-Match
      in: header
      description: Send `*` to require that the key does not exist, like `prevExist=false`. No other value is accepted. Not in etcd.
      schema: { type: string }
    seen:
      name: X-Etcd-Index
      in: header
      description: |
        The highest index that you have received from any member. If you send it, your write is assigned a higher index, even if the keys
        are split across several Raft groups. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    holdTTL:
      name: ttl
      in: query
      description: How long the lock, leadership or claim lasts without a renewal, as a duration or in seconds. The default is 15 seconds, and the minimum is 1 second.
      schema: { type: string }
      example: '60'
    waitForTurn:
      name: wait
      in: query
      description: >-
        Wait instead of responding immediately. Depending on the route, the request waits for the lock, the leadership, a new leader, a job
        or a message. HEAD requests cannot wait.
      schema: { type: boolean }
    waitTimeout:
      name: timeout
      in: query
      description: The maximum time to wait. By default, there is no limit.
      schema: { type: string }
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: >-
        A unique text of up to 255 bytes, such as a UUID, that makes retries safe. If you repeat the request with the same text within ten
        minutes, on any member, it takes effect only once.
      schema: { type: string }
    nameFilter:
      name: q
      in: query
      description: List only the names that contain this text.
      schema: { type: string }
    pageLimit:
      name: limit
      in: query
      description: The maximum number of entries in a page. The default is 100, and the upper limit is 1,000.
      schema: { type: integer, minimum: 1, maximum: 1000 }
    pageAfter:
      name: after
      in: query
      description: To read the next page, pass the `after` value from the previous page.
      schema: { type: string }
    maxCount:
      name: maxCount
      in: query
      description: Stop counting jobs or messages at this number. If a count stops early, the response sets `atLeast`.
      schema: { type: integer, minimum: 1, maximum: 10000000, default: 10000 }
    resumeIndex:
      name: waitIndex
      in: query
      description: The index at which a topic's stream resumes. Elections and topics accept this parameter only with server-sent events.
      schema: { type: integer, format: int64, minimum: 0 }
    resumeID:
      name: Last-Event-ID
      in: header
      description: A topic's stream resumes after this ID. An election's stream always begins with the current leader.
      schema: { type: string }
    flatPrefix:
      name: prefix
      in: query
      description: Treat the key as a prefix, and select all keys that begin with it.
      schema: { type: boolean }
    flatIfMatch:
      name: If-Match
      in: header
      description: Require that the key has this `ETag`, or send `*` to require only that it exists. Otherwise, the request fails with 412 Precondition Failed.
      schema: { type: string }
    flatIfNoneMatch:
      name: If-None-Match
      in: header
      description: In a PUT, send `*` to write only if the key does not exist. In a GET, send an `ETag` to receive 304 Not Modified if the key is unchanged.
      schema: { type: string }

  headers:
    X-Etcd-Cluster-Id:
      description: The ID of the cluster, in hexadecimal.
      schema: { type: string }
    X-Etcd-Index:
      description: This member has applied all changes to the requested part of the tree up to this index.
      schema: { type: integer, format: int64 }
    X-Raft-Index:
      description: The position in the Raft log, for diagnostics only.
      schema: { type: integer, format: int64 }
    X-Raft-Term:
      description: The Raft term, for diagnostics only.
      schema: { type: integer, format: int64 }
    ETag:
      description: The key's `modifiedIndex` (v2) or `modRevision` (v3), in quotes. Directories have no ETag.
      schema: { type: string }
    Link:
      description: The URL of the next page, if there is one, marked with `rel="next"`. Resolve it relative to the request URL, because behind a proxy it consists of only a query string.
      schema: { type: string }
    X-Witan-After:
      description: The `after` value for the next page, if there is one. It is already percent-encoded for use in a query string.
      schema: { type: string }
    X-Witan-Revision:
      description: The v3 revision that the response shows. To avoid missing a change, watch from this revision + 1.
      schema: { type: integer, format: int64 }
    X-Witan-Time:
      description: The time that `atTime` selected, in RFC 3339 format. It is also sent with 404 Not Found. If this header is missing, the server ignored `atTime`.
      schema: { type: string }
    X-Witan-Unknown:
      description: >-
        If you set `partial`, this header lists the keys whose history is incomplete, percent-encoded and separated by commas. Nodes at or
        below these keys may be missing from the response, but the returned nodes are correct. Each page may list different keys.
      schema: { type: string }
    X-Witan-Unknown-Causes:
      description: >-
        Why the history is incomplete, as one word for each key in `X-Witan-Unknown`. `expiring` means that only keys with a TTL are
        missing. `unkept` means that no version history is stored, because the key is rewritten constantly, had its TTL removed, or holds
        data such as queues. `lost` means that versions were evicted, or erased with `/v2/forget`.
      schema: { type: string }
    X-Witan-Since:
      description: The key's history is complete after this index. 0 means that no change is missing at all.
      schema: { type: integer, format: int64 }
    X-Witan-Since-Time:
      description: The key's history is complete after this time, in RFC 3339 format.
      schema: { type: string }
    X-Witan-Revision-Time:
      description: >-
        When the revision in `X-Witan-Revision` was written, in RFC 3339 format. It is sent only when you read a single key at a past
        revision or time, even if the result is 404 Not Found.
      schema: { type: string }
    X-Witan-Create-Revision:
      description: The revision that created the key.
      schema: { type: integer, format: int64 }
    X-Witan-Mod-Revision:
      description: The revision that last changed the key.
      schema: { type: integer, format: int64 }
    X-Witan-Version:
      description: The number of puts since the key was created.
      schema: { type: integer, format: int64 }
    X-Witan-Lease:
      description: The ID of the key's lease in decimal, if it has one.
      schema: { type: string }
    X-Witan-TTL:
      description: The remaining TTL of the lease in seconds. Omitted if you set `serializable` or `revision`.
      schema: { type: integer, format: int64 }

  requestBodies:
    Change:
      description: Send the parameters as a form, which takes precedence over the query string. If you set `raw=true`, send only the value.
      content:
        application/x-www-form-urlencoded:
          schema:
            type: object
            properties:
              value: { type: string }
              ttl: { type: integer, format: int64 }
              dir: { type: boolean }
              refresh: { type: boolean }
              prevExist: { type: boolean }
              prevIndex: { type: integer, format: int64 }
              prevValue: { type: string }
              noValueOnSuccess: { type: boolean }
              encoding: { type: string, enum: [base64] }
          example: { value: Hello world }
        '*/*': &rawValue
          # No type: Perl's OpenAPI::Client checks every body, also a form, against the media type that sorts first.
          schema: { description: 'The value, if you set `raw=true`.' }
    Creation:
      description: Send the parameters as a form, which takes precedence over the query string. If you set `raw=true`, send only the value.
      content:
        application/x-www-form-urlencoded:
          schema:
            type: object
            properties:
              value: { type: string }
              ttl: { type: integer, format: int64 }
              dir: { type: boolean }
              noValueOnSuccess: { type: boolean }
              encoding: { type: string, enum: [base64] }
          example: { value: job1 }
        '*/*': *rawValue
    PlainValue:
      description: The body is stored as the value, regardless of its media type.
      content:
        text/plain: { schema: { type: string }, example: Hello world }
        application/octet-stream: { schema: { type: string, format: binary } }
    PeerURLs:
      required: true
      description: Up to 16 peer URLs for the member, in the form `http://HOST:PORT`.
      content:
        application/json:
          schema:
            type: object
            required: [peerURLs]
            properties:
              peerURLs:
                type: array
                minItems: 1
                maxItems: 16
                items: { type: string }
          example: { peerURLs: ['http://HOST:PORT'] }

  responses:
    Changed: # not Event: ogen would give it the type name that it makes of the schema Event
      description: The change that was applied.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
        X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Event' }
          examples:
            get:
              value: { action: get, node: { key: /message, value: Hello world, modifiedIndex: 4, createdIndex: 4 } }
            list:
              value: { action: get, node: { key: /services, dir: true, nodes: [{ key: /services/web, value: '10.0.0.1:80', modifiedIndex: 5, createdIndex: 5 }], modifiedIndex: 5, createdIndex: 5 } }
            compareAndSwap:
              value: { action: compareAndSwap, node: { key: /message, value: Good evening, modifiedIndex: 7, createdIndex: 4 }, prevNode: { key: /message, value: Hello world, modifiedIndex: 4, createdIndex: 4 } }
    Read:
      description: >-
        The node that you read, or the change that the watch received. If you set `raw`, the body is just the value. Its media type is
        `application/json` only if the value is valid JSON and your `Accept` header allows JSON but not `text/plain`.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
        X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
        ETag: { $ref: '#/components/headers/ETag' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Unknown: { $ref: '#/components/headers/X-Witan-Unknown' }
        X-Witan-Unknown-Causes: { $ref: '#/components/headers/X-Witan-Unknown-Causes' }
        Link: { $ref: '#/components/headers/Link' }
        X-Witan-After: { $ref: '#/components/headers/X-Witan-After' }
        Content-Security-Policy:
          description: '`sandbox` if you set `raw`.'
          schema: { type: string }
        X-Content-Type-Options:
          description: '`nosniff` if you set `raw`.'
          schema: { type: string }
        Retry-After:
          description: How many seconds to wait before you retry, if the server is temporarily unable to stream server-sent events.
          schema: { type: integer }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Event' }
          examples:
            get:
              value: { action: get, node: { key: /message, value: Hello world, modifiedIndex: 4, createdIndex: 4 } }
            list:
              value: { action: get, node: { key: /services, dir: true, nodes: [{ key: /services/web, value: '10.0.0.1:80', modifiedIndex: 5, createdIndex: 5 }], modifiedIndex: 5, createdIndex: 5 } }
            count:
              value: { action: count, node: { key: /services, dir: true, modifiedIndex: 5, createdIndex: 5 }, count: 1 }
        text/plain:
          schema: { type: string }
          example: Hello world
        application/octet-stream:
          schema: { type: string, format: binary }
        text/event-stream:
          schema: { type: string }
          example: |+
            retry: 1000
            id: 3

            id: 4
            event: set
            data: {"action":"set","node":{"key":"/message","value":"Hello world","modifiedIndex":4,"createdIndex":4}}

    NoEvent:
      description: Nothing changed within `timeout`. Watch again from `X-Etcd-Index` + 1.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
        X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
    NotModified:
      description: 'The key is unchanged: its ETag matches `If-None-Match`.'
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
        X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
        ETag: { $ref: '#/components/headers/ETag' }
    Error: &error
      description: The request failed. The body contains an error code.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 100, message: Key not found, cause: /message, index: 12 }
    ReadError:
      description: The read failed. The body contains an error code.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    Unavailable:
      description: >-
        The member is starting, overloaded or low on disk space. The request had no effect, so you can retry it or try another member. On
        routes that also exist in etcd, most client libraries do not receive this response from a starting member. It closes their
        connection instead, so that they try another member.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        Retry-After:
          description: How many seconds to wait before you retry.
          schema: { type: integer }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 300, message: Raft Internal Error, cause: 'the member has not started yet: it waits for a quorum', index: 0 }
    NotRoot:
      description: The credentials are wrong, or the operation requires the `root` role.
      content:
        application/json:
          schema:
            type: object
            properties:
              message: { type: string }
          example: { message: Insufficient credentials }
    Headers: &onlyHeaders
      description: The headers of the response to a GET.
    Message:
      description: The request failed. The body contains an error message.
      headers: &messageHeaders
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        Retry-After: { description: How many seconds to wait before you retry. Sent with status 429 or 503., schema: { type: integer } }
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
      content:
        application/json:
          schema:
            type: object
            properties: &messageProperties
              message: { type: string }
              errorCode: { type: integer }
              cause: { type: string }
              index: { type: integer, format: int64 }
          example: { message: 'No such member: 5282b16e923af92f' }
    # Copies for `default`. ogen's code does not compile if that shares its response with two statuses of the operation.
    OtherError: *error
    OtherHeaders: *onlyHeaders
    OtherMessage:
      description: The request failed. The body contains an error message.
      headers: *messageHeaders
      content: { application/json: { schema: { type: object, x-go-type: Message, properties: *messageProperties } } }
    InstanceInV3:
      description: The instance is stored in a v3 key, but this route can change only v2 keys.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    Acquired:
      description: You now hold the lock, or are the leader.
      headers: *heldHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
    Lost:
      description: There is no lock, leadership or claim with this ID. It has expired or was released, and cannot be renewed.
      headers: *indexHeaders
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 100, message: Key not found, cause: 'nothing is held under this id: it has expired or was ended', index: 12 }
    AlreadyEnded:
      description: An earlier request with this `Idempotency-Key` succeeded, but what it acquired (a lock, for example) has since expired or been released. Use a new `Idempotency-Key`.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    KeyReused:
      description: This `Idempotency-Key` was already used with a different body or different parameters. When you retry a request, only `wait` and `timeout` may differ.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    FlatPut:
      description: The key after the write, without its value. If the key is new, the status is 201 Created.
      headers:
        ETag: { $ref: '#/components/headers/ETag' }
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Create-Revision: { $ref: '#/components/headers/X-Witan-Create-Revision' }
        X-Witan-Mod-Revision: { $ref: '#/components/headers/X-Witan-Mod-Revision' }
        X-Witan-Version: { $ref: '#/components/headers/X-Witan-Version' }
        X-Witan-Lease: { $ref: '#/components/headers/X-Witan-Lease' }
        X-Witan-TTL: { $ref: '#/components/headers/X-Witan-TTL' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/FlatKey' }
    FlatRead:
      description: If you set `prefix` or `wait`, the body is a JSON result or a stream of events. Otherwise, it is the value of `key`.
      headers: &flatReadHeaders
        ETag: { $ref: '#/components/headers/ETag' }
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Create-Revision: { $ref: '#/components/headers/X-Witan-Create-Revision' }
        X-Witan-Mod-Revision: { $ref: '#/components/headers/X-Witan-Mod-Revision' }
        X-Witan-Version: { $ref: '#/components/headers/X-Witan-Version' }
        X-Witan-Lease: { $ref: '#/components/headers/X-Witan-Lease' }
        X-Witan-TTL: { $ref: '#/components/headers/X-Witan-TTL' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Revision-Time: { $ref: '#/components/headers/X-Witan-Revision-Time' }
        Link: { $ref: '#/components/headers/Link' }
        Retry-After: { description: How many seconds to wait before you retry. The request had no effect., schema: { type: integer } }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/FlatResult' }
        text/plain: { schema: { type: string } }
        application/octet-stream: { schema: { type: string, format: binary } }
        text/event-stream: { schema: { type: string } }
    FlatValue:
      description: >-
        The key's value. Its media type is `application/json` only if the value is valid JSON and your `Accept` header allows JSON but not
        `text/plain`. If you set `prefix` or `wait`, the body is a JSON result or a stream of events instead.
      headers: *flatReadHeaders
      content: # those of FlatRead, but text is first: openapi-python-client decodes every response as the first type
        text/plain: { schema: { type: string } }
        application/json:
          schema: { $ref: '#/components/schemas/FlatResult' }
        application/octet-stream: { schema: { type: string, format: binary } }
        text/event-stream: { schema: { type: string } }
    FlatNothing:
      description: Nothing has changed.
      headers:
        ETag: { $ref: '#/components/headers/ETag' }
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Create-Revision: { $ref: '#/components/headers/X-Witan-Create-Revision' }
        X-Witan-Mod-Revision: { $ref: '#/components/headers/X-Witan-Mod-Revision' }
        X-Witan-Version: { $ref: '#/components/headers/X-Witan-Version' }
        X-Witan-Lease: { $ref: '#/components/headers/X-Witan-Lease' }
        X-Witan-TTL: { $ref: '#/components/headers/X-Witan-TTL' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Revision-Time: { $ref: '#/components/headers/X-Witan-Revision-Time' }
        Link: { $ref: '#/components/headers/Link' }
    FlatDeleted:
      description: The number of keys that were deleted.
      headers:
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/FlatResult' }
    FlatConflict:
      description: A condition was not met. The headers describe the current state of the key.
      headers:
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Revision-Time: { $ref: '#/components/headers/X-Witan-Revision-Time' }
        ETag: { $ref: '#/components/headers/ETag' }
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Create-Revision: { $ref: '#/components/headers/X-Witan-Create-Revision' }
        X-Witan-Mod-Revision: { $ref: '#/components/headers/X-Witan-Mod-Revision' }
        X-Witan-Version: { $ref: '#/components/headers/X-Witan-Version' }
        X-Witan-Lease: { $ref: '#/components/headers/X-Witan-Lease' }
        X-Witan-TTL: { $ref: '#/components/headers/X-Witan-TTL' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    V3Error: &v3ErrorResponse
      description: The request failed with a v3 API error.
      headers:
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        Retry-After: { description: How many seconds to wait before you retry. The request had no effect., schema: { type: integer } }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    OtherV3Error: *v3ErrorResponse
    FlatReadError:
      description: The key does not exist, or the history does not reach back to the requested revision or time.
      headers:
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Revision-Time: { $ref: '#/components/headers/X-Witan-Revision-Time' }
        Retry-After: { description: How many seconds to wait before you retry. The request had no effect., schema: { type: integer } }
      content: { application/json: { schema: { $ref: '#/components/schemas/V3Error' } } }
    FlatUnauthorized:
      description: Authentication is enabled, and the credentials are missing, the password is wrong, or the token is no longer valid.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    FlatForbidden:
      description: >-
        The user lacks permission, or a web page from another origin tried to make a change. You also receive this response if
        authentication is enabled only in the v2 API and the cluster is not unified.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    V3StreamRefused:
      description: The stream failed before its first response. The body is either a `V3Error`, or an object whose `error` field is a `V3StreamError`.
      headers:
        Retry-After: { description: How many seconds to wait before you retry. The request had no effect., schema: { type: integer } }
      content:
        application/json:
          schema:
            type: object
            properties:
              error: { oneOf: [{ type: string }, { $ref: '#/components/schemas/V3StreamError' }] }
              message: { type: string }
              code: { type: integer }

  # oapi-codegen declares a type NAMEResponse for each operation NAME, so a schema of that name needs x-go-name.
  schemas:
    Probe:
      type: object
      required: [status]
      properties:
        status: { type: string, description: '`ok` or `failed`.' }
        reasons:
          type: array
          description: The reason for each failed check.
          items: { type: string }
        checks:
          type: array
          description: The result of every check, if you set `verbose`.
          items:
            type: object
            required: [name, status]
            properties:
              name: { type: string }
              status: { type: string, description: '`ok` or `failed`.' }
              reason: { type: string }
    Node:
      type: object
      description: A key with a value, or a directory.
      properties:
        key: { type: string, description: The full path of the node. Omitted for the root directory. }
        value: { type: string }
        encoding: { type: string, description: '`base64` if the value is in base64.' }
        dir: { type: boolean }
        expiration: { type: string, format: date-time, description: 'When the node expires, according to the clock of the member that set the TTL.' }
        ttl: { type: integer, format: int64, description: The remaining TTL in seconds. }
        nodes:
          type: array
          items: { $ref: '#/components/schemas/Node' }
        modifiedIndex: { type: integer, format: int64 }
        createdIndex: { type: integer, format: int64 }
    Event:
      type: object
      required: [action]
      properties:
        action:
          type: string
          enum: [get, set, create, update, delete, compareAndSwap, compareAndDelete, expire, count]
        node: { $ref: '#/components/schemas/Node' }
        prevNode: { $ref: '#/components/schemas/Node' }
        count: { type: integer, format: int64, description: 'The number of nodes, if you set `count=true`.' }
    EventPage:
      type: object
      required: [index, events]
      properties:
        index: { type: integer, format: int64, description: The page is complete up to this index. }
        more: { type: boolean, description: 'True if the page ended early, possibly in the middle of a batch.' }
        events:
          type: array
          items: { $ref: '#/components/schemas/Event' }
    ChangePage:
      type: object
      required: [changes, since]
      properties:
        changes:
          type: array
          items: { $ref: '#/components/schemas/Change' }
        next: { type: integer, format: int64, description: Pass this as `after` to read the next page. }
        since: { type: integer, format: int64, description: The list of changes is complete after this index. 0 means that no change is missing at all. }
        sinceTime: { type: string, format: date-time, description: The list of changes is complete after this time. }
        stale: { type: boolean, description: "True if the member could not catch up with the leader, so the newest changes may be missing." }
        busy:
          type: array
          description: Up to 20 frequently written keys for which some changes were omitted. Set `all` to list those changes.
          items: { type: string }
    Change:
      type: object
      required: [index, firstIndex, keys]
      properties:
        index: { type: integer, format: int64, description: The last index of the write or batch. }
        firstIndex: { type: integer, format: int64, description: The first index of the write or batch. }
        time: { type: string, format: date-time }
        user: { type: string }
        keys:
          type: array
          items: { $ref: '#/components/schemas/ChangedKey' }
        incomplete: { type: boolean, description: True if the change may have affected more keys than `keys` lists. }
        truncated: { type: boolean, description: True if the change is incomplete only because it is too large to list. A read at an earlier index still has all keys. }
        expiring:
          type: array
          description: The v2 keys that `keys` omits because they have a TTL. Present only if you request the change by its `index`, and it is still in the event history.
          items: { type: string }
    ChangedKey:
      type: object
      required: [key, action]
      properties:
        key: { type: string }
        keyBase64: { type: string, description: "The exact name in base64, if it is not UTF-8." }
        action: { type: string, enum: [add, change, remove] }
        old: { $ref: '#/components/schemas/KeyState' }
        new: { $ref: '#/components/schemas/KeyState' }
    UndoResult:
      type: object
      required: [dryRun, complete, batches, counts, changes, skipped, expiring, unknown, outside]
      properties:
        dryRun: { type: boolean }
        complete: { type: boolean, description: "False if some keys are skipped, expiring, unknown, kept or outside the given key, or change too often to have a history. Queues that a range leaves alone count only if the range has nothing else, or if one batch wrote both to them and to other keys." }
        batches: { type: integer, description: "The number of atomic writes. If it is above 1, clients may have seen a partial undo." }
        undoIndex: { type: string, description: The `index` that reverts this undo. It is absent if nothing was written. }
        wholeIndex: { type: string, description: Present if the change also has keys outside the given key. Pass it as `index` without a key to revert all of them. }
        warnings:
          type: array
          description: Explanations for a person. Their wording may change.
          items: { type: string }
        notices:
          type: array
          description: The same warnings, each with a code and its keys.
          items: { $ref: '#/components/schemas/UndoNotice' }
        counts:
          type: object
          description: The number of keys for each action and for each of the other lists, regardless of `limit`.
          additionalProperties: { type: integer }
        changes:
          type: array
          description: The writes of the undo, in order. It is empty if everything was reverted already.
          items: { $ref: '#/components/schemas/ChangedKey' }
        skipped:
          type: array
          description: Keys that have changed since.
          items: { type: string }
        expiring:
          type: array
          description: Keys that are left alone because they had a TTL, a lease or a directory with a TTL. A v2 key with its own TTL may be missing if its change is in the middle of a range, or has left the event history. `complete` can then still be true.
          items: { type: string }
        unknown:
          type: array
          description: Keys at or below which earlier values were forgotten or evicted.
          items: { type: string }
        outside:
          type: array
          description: Up to 20 keys of the same change that are outside the given key, and that you may read.
          items: { type: string }
        kept:
          type: array
          description: Keys that the change added, and that stay because they may be the only copy of values that cannot be restored, or that were moved here from outside the given key. See `deleteAdded`.
          items: { type: string }
    UndoNotice:
      type: object
      required: [code, text, keys]
      properties:
        code:
          type: string
          description: >-
            `skipped`, `expiring`, `unknown`, `outside` or `kept`, as the lists of those names; `unreadable` if the change has keys that you may not read;
            `moved` or `incomplete` if a dry run would be refused for that reason;
            `directoryTTL` if `withoutTTL` would restore more; `busy` for keys that change too often to have a history;
            `queues` for the directories in which a range leaves queues or the like alone; or `notAtomic`. Later releases may add codes.
        text: { type: string }
        keys:
          type: array
          description: Up to 1,000 of the keys concerned.
          items: { type: string }
    SettingsResult:
      type: object
      required: [dryRun, index, view, changes]
      properties:
        dryRun: { type: boolean }
        index: { type: integer, format: int64, description: 'The index of this change, which you can pass to `/v2/undo`. It is 0 if nothing was written.' }
        view: { type: string, description: 'The `view` of the directory after the request. A dry run returns the current one, with which you can then write exactly what you have reviewed.' }
        changes:
          type: array
          items: { $ref: '#/components/schemas/ChangedKey' }
        renamed:
          type: array
          description: The names that are changed because a key is a path, such as `/api/`. It is absent if there are none.
          items: { $ref: '#/components/schemas/RenamedSetting' }
        spared:
          type: array
          description: The keys that are not deleted or overwritten, because they hold or wait for a lock or a leadership. It is absent if there are none.
          items: { type: string }
        warnings:
          type: array
          description: Explanations for a person. Their wording may change.
          items: { type: string }
    RenamedSetting:
      type: object
      required: [name, key]
      properties:
        name: { type: string, description: The name as the document spells it. }
        key: { type: string, description: The key or directory that it becomes. }
    KeyState:
      type: object
      description: The state of a key before or after a change. It is omitted if the key did not exist at that point.
      properties:
        value: { type: string, description: Included only if you set `values`. }
        dir: { type: boolean }
        expires: { type: boolean, description: True if the key had a TTL. }
        unknown: { type: boolean, description: True if this version was erased or is not stored in the history. }
    Settings:
      type: object
      required: [view, index, exists, values]
      properties:
        view: { type: string, description: 'A hash of `exists` and of all names and values. It is valid on every member, and remains valid after a restore.' }
        index: { type: integer, format: int64, description: An index at which the directory had these values. }
        exists: { type: boolean, description: Whether the directory exists. }
        values:
          type: object
          description: A map from each key's path, relative to the directory, to its value.
          additionalProperties: { type: string }
        base64:
          type: object
          description: Keys whose name or value is not valid UTF-8 appear here instead of in `values`. Both the name and the value are encoded in base64.
          additionalProperties: { type: string }
    ServiceList:
      type: object
      required: [index, view, services, skipped]
      properties:
        index: { type: integer, format: int64, description: The index at which the keys were read. }
        view: { type: string, description: 'An opaque value that identifies your permissions and the moment at which the keys were read. It can change while the list stays the same.' }
        apis: { $ref: '#/components/schemas/ServiceAPIs' }
        drains: { $ref: '#/components/schemas/Drains' }
        partial: { type: boolean, description: 'If true, `services` contains only the services that may have changed, and `skipped` is empty. A service that was removed is listed without instances.' }
        services:
          type: array
          items: { $ref: '#/components/schemas/Service' }
        skipped:
          type: array
          items: { $ref: '#/components/schemas/SkippedKey' }
    Service:
      type: object
      required: [name, instances]
      properties:
        name: { type: string }
        instances:
          type: array
          items: { $ref: '#/components/schemas/Instance' }
        down: { $ref: '#/components/schemas/DownInstances' }
        retired: { type: boolean, description: 'With `down=true`, true if the service has no instance and the v3 key `/services/_retired/NAME` exists.' }
    ServiceInstances:
      type: object
      required: [index, view, name, instances, skipped]
      properties:
        index: { type: integer, format: int64, description: The index at which the keys were read. }
        view: { type: string, description: 'An opaque value that identifies your permissions and the moment at which the keys were read. It can change while the list stays the same.' }
        apis: { $ref: '#/components/schemas/ServiceAPIs' }
        name: { type: string }
        instances:
          type: array
          items: { $ref: '#/components/schemas/Instance' }
        skipped:
          type: array
          items: { $ref: '#/components/schemas/SkippedKey' }
        down: { $ref: '#/components/schemas/DownInstances' }
        drains: { $ref: '#/components/schemas/Drains' }
    ServiceAPIs:
      type: array
      description: The APIs whose instances are all included, as far as you have permission to read them. Present only if the cluster is unified.
      items: { type: string, enum: [v2, v3] }
    Instance:
      type: object
      required: [id, address, host, port, weight, tags, meta]
      properties:
        id: { type: string, description: The part of the instance's key after `/services/NAME/`. }
        api: { type: string, enum: [v2, v3], description: The API in which the instance's key is stored. Present only if the cluster is unified. }
        address: { type: string }
        host: { type: string, description: 'The host part of the address, or empty if there is none.' }
        port: { type: integer, description: 'The port of the address, or 0 if there is none.' }
        weight: { type: integer, minimum: 0, maximum: 255, description: The instance's share of the traffic. 0 means that it is being drained. }
        tags: { type: array, items: { type: string } }
        meta: { type: object, additionalProperties: { type: string } }
        ttl: { type: integer, format: int64, description: The remaining TTL in seconds. Omitted if the key does not expire. }
        key: { type: string, description: The key that stores the instance. Omitted in listings. }
        warning: { type: string, description: 'If the instance will not appear in listings, or its new weight waits for the end of a drain, the response to a PUT or PATCH says so here.' }
        down: { $ref: '#/components/schemas/Outage' }
    Outage:
      type: object
      description: Why an instance is down, and since when.
      required: [reason, since]
      properties:
        reason: { type: string, description: 'As the instance has reported it, or `stopped renewing` if it has expired.' }
        output: { type: string, description: 'The output of its check, if that was reported.' }
        since: { type: string, format: date-time }
    DownInstances:
      type: array
      description: With `down=true`, the instances that are down, as they were last registered. Omitted if there are none.
      items: { $ref: '#/components/schemas/Instance' }
    DownReport:
      type: object
      required: [reason]
      properties:
        reason: { type: string, maxLength: 256, description: One line. Everybody who may read the service can read it. }
        output: { type: string, maxLength: 1024, description: 'The output of a check, which the same users can read.' }
        address: { type: string, description: The address of the instance. The default is the registered one or the ID. }
        weight: { type: integer, minimum: 0, maximum: 255, description: It is used only if the instance is not known yet. }
        tags: { type: array, items: { type: string } }
        meta: { type: object, additionalProperties: { type: string } }
      example: { address: '10.0.0.5:8080', reason: HTTP status 503 }
    Drains:
      type: array
      description: With `down=true`, the drained hosts. The list is empty unless you may read `/services/*`.
      items: { $ref: '#/components/schemas/Drain' }
    Drain:
      type: object
      required: [host, reason, user, since]
      properties:
        host: { type: string }
        reason: { type: string }
        user: { type: string, description: Who has drained the host or has last changed the reason. It is empty without authentication. }
        since: { type: string, format: date-time }
    DrainRequest:
      type: object
      properties:
        reason: { type: string, maxLength: 256, description: One line for other operators. }
        force: { type: boolean, description: 'Drain even if nothing matches, or if a service would have no serving instance left.' }
      example: { reason: new kernel, force: false }
    DrainResult:
      type: object
      required: [host, reason, user, since, instances]
      properties:
        host: { type: string }
        reason: { type: string }
        user: { type: string }
        since: { type: string, format: date-time }
        instances:
          type: array
          items: { $ref: '#/components/schemas/DrainedInstance' }
    HostState:
      type: object
      required: [host, instances]
      properties:
        host: { type: string }
        drain: { $ref: '#/components/schemas/Drain' }
        instances:
          type: array
          items: { $ref: '#/components/schemas/DrainedInstance' }
    DrainedInstance:
      type: object
      required: [service, id, address, weight, down]
      properties:
        service: { type: string }
        id: { type: string }
        address: { type: string }
        weight: { type: integer, description: The weight that the instance has without the drain. }
        down: { type: boolean }
    InstanceFields:
      type: object
      properties:
        address: { type: string, nullable: true, description: The address of the instance. The default is its ID. }
        weight: { type: integer, nullable: true, minimum: 0, maximum: 255, description: The instance's share of the traffic. The default is 1. Set it to 0 to drain the instance. }
        tags: { type: array, nullable: true, items: { type: string } }
        meta: { type: object, nullable: true, additionalProperties: { type: string, nullable: true } }
      example: { address: '10.0.0.5:8080', weight: 3, tags: [canary], meta: { zone: eu } }
    SkippedKey:
      type: object
      description: A key below `/services` that is not treated as an instance.
      required: [key, reason]
      properties:
        api: { type: string, enum: [v2, v3], description: The API in which the key is stored. Present only if the cluster is unified. }
        key: { type: string }
        reason: { type: string }
        cause: { type: string, description: "Present if the key was skipped because its API accepts writes without authentication. The text explains why the cluster uses only the other API's instances, and how to change that." }
    TargetGroups:
      type: array
      description: One Prometheus target group for each instance that has a host.
      items: { $ref: '#/components/schemas/TargetGroup' }
    TargetGroup:
      type: object
      required: [targets, labels]
      properties:
        targets: { type: array, items: { type: string } }
        labels: { type: object, additionalProperties: { type: string }, description: "The target's labels, whose names begin with `__meta_witan_`." }
    Contender:
      type: object
      description: A client that holds a lock, is waiting for a lock, or is the leader of an election.
      required: &contenderRequired [id, ttl, token, key, check]
      properties: &contenderProperties
        id: { type: string }
        ttl: &secondsLeft { type: integer, format: int64, description: The remaining TTL in seconds. }
        token: &fencingToken { type: integer, format: int64, description: The fencing token. A client that arrives later has a higher token. }
        key: { type: string }
        check: { $ref: '#/components/schemas/BatchOp' }
        limit: { type: integer, description: How many clients can hold the lock at the same time. Present only if it is more than one. }
        value: { type: string }
        valueBase64: &valueBase64 { type: string, format: byte, description: The value in base64. It replaces `value` if the value is not valid UTF-8. }
      example: &holder
        id: 5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s
        ttl: 60
        token: 12
        key: /locks/nightly/5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s
        check: { op: check, key: /locks/nightly/5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s, prevExist: true }
        value: host-a
    Receipt:
      type: object
      required: [id]
      properties:
        id: { type: string }
      example: { id: '00000000000000000012' }
    Lock:
      type: object
      required: [name, holderCount, waiterCount, holders, waiters]
      properties:
        name: { type: string }
        holderCount: { type: integer }
        waiterCount: { type: integer }
        holders: &contenders { type: array, items: { $ref: '#/components/schemas/Contender' } }
        waiters: *contenders
      example: { name: nightly, holderCount: 1, waiterCount: 0, holders: [*holder], waiters: [] }
    LockConflict:
      type: object
      required: [message, holders]
      properties:
        message: { type: string }
        holders: *contenders
      example: { message: the lock is held by somebody else, holders: [*holder] }
    LockPage:
      type: object
      required: [locks]
      properties:
        locks:
          type: array
          items:
            type: object
            required: [name, holderCount, waiterCount]
            properties: { name: { type: string }, holderCount: { type: integer }, waiterCount: { type: integer } }
        after: &nextPage { type: string, description: 'Pass this as `after` to read the next page, even if this page is short or empty. Omitted on the last page.' }
      example: { locks: [{ name: nightly, holderCount: 1, waiterCount: 2 }] }
    Election:
      type: object
      required: [name, leader, candidates]
      properties:
        name: { type: string }
        # A copy of Contender, because OpenAPI 3.0 cannot make a reference nullable, not even inside allOf.
        leader: &leaderOrNull { type: object, nullable: true, x-go-type: Contender, required: *contenderRequired, properties: *contenderProperties, description: 'The current leader, or null if there is none.' }
        candidates: { type: integer, description: 'The number of candidates, including the leader.' }
      example: &election
        name: scheduler
        leader: &leader
          id: 5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s
          ttl: 60
          token: 12
          key: /elections/scheduler/5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s
          check: { op: check, key: /elections/scheduler/5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s, prevExist: true }
          value: '10.0.0.5:8080'
        candidates: 3
    ElectionConflict:
      type: object
      required: [message, leader]
      properties:
        message: { type: string }
        leader: *leaderOrNull
      example: { message: somebody else leads, leader: *leader }
    ElectionPage:
      type: object
      required: [elections]
      properties:
        elections: { type: array, items: { $ref: '#/components/schemas/Election' } }
        after: *nextPage
      example: { elections: [*election] }
    BarrierPassed:
      type: object
      required: [count, passed]
      properties:
        count: { type: integer }
        passed: { type: boolean }
      example: { count: 3, passed: true }
    BarrierConflict:
      type: object
      required: [message, count, present, left, missing]
      properties:
        message: { type: string }
        count: { type: integer }
        present: { type: array, items: { type: string }, description: 'The participants that were waiting when the request ended, including you.' }
        left: { type: array, items: { type: string }, description: 'The participants that were waiting earlier, but gave up or failed.' }
        missing: { type: array, items: { type: string }, description: The participants in `expect` that were never seen at the barrier. }
      example: { message: 2 of 3 are at the barrier, count: 3, present: [a, b], left: [], missing: [c] }
    Item:
      type: object
      description: A message in a topic.
      required: [id]
      properties:
        id: { type: string }
        value: { type: string }
        valueBase64: *valueBase64
    Claim:
      type: object
      required: [id, ttl, token, key, check, job, try]
      properties:
        id: { type: string }
        ttl: *secondsLeft
        token: *fencingToken
        key: { type: string }
        check: { $ref: '#/components/schemas/BatchOp' }
        queue: { type: string, description: The name of the job's queue. }
        job: { type: string, description: The ID of the job. }
        try: { type: integer, description: "The attempt number, which is 1 for the job's first claim." }
        value: { type: string }
        valueBase64: *valueBase64
      example: &claim
        id: 00000000000000000012.5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s-try1
        ttl: 60
        token: 14
        key: /queues/mail/claims/00000000000000000012
        check: { op: check, key: /queues/mail/claims/00000000000000000012, prevValue: 5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s-try1 }
        queue: mail
        job: '00000000000000000012'
        try: 1
        value: welcome ada
    Claims:
      type: object
      required: [claims]
      properties:
        claims: { type: array, items: { $ref: '#/components/schemas/Claim' } }
      example: { claims: [*claim] }
    ClaimIDs:
      type: object
      required: [ids]
      properties:
        ids: { type: array, minItems: 1, maxItems: 100, items: { type: string }, description: The `id` of each claim. Do not pass job IDs. }
      example: { ids: [00000000000000000012.5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s-try1] }
    LostClaims:
      type: object
      required: [lost]
      properties:
        lost: { type: array, items: { type: string }, description: The IDs of the claims that had already expired or been released. }
      example: { lost: [] }
    NewJob:
      type: object
      description: A job to add. Set either `value` or `valueBase64`.
      properties:
        value: { type: string }
        valueBase64: *valueBase64
    NewJobs:
      type: object
      required: [jobs]
      properties:
        jobs: { type: array, minItems: 1, maxItems: 100, items: { $ref: '#/components/schemas/NewJob' } }
      example: { jobs: [{ value: welcome ada }] }
    AddedJobs:
      type: object
      required: [jobs]
      properties:
        jobs: { type: array, items: { $ref: '#/components/schemas/Receipt' } }
      example: { jobs: [{ id: '00000000000000000012' }] }
    Job:
      type: object
      required: [id]
      properties:
        id: { type: string }
        value: { type: string }
        valueBase64: *valueBase64
        state: { type: string, description: '`ready`, `claimed`, `delayed` or `failed`.' }
        tries: { type: integer, description: How many times the job has been claimed. }
        age: { type: integer, format: int64, description: 'The number of seconds since the job was added, was delayed, became due or failed. Omitted if that event is no longer in the event history.' }
        due: { type: string, format: date-time, description: When a delayed job is due. }
        reason: { type: string, description: The reason that the worker gave in `fail` when it marked the job as failed. }
      example: &job { id: '00000000000000000012', value: welcome ada, state: failed, tries: 1, age: 42, reason: no such mailbox }
    JobState:
      type: object
      required: [job, state]
      properties:
        job: { type: string }
        state: { type: string, enum: [done, ready, delayed, failed, dropped] }
        was: { type: string, description: 'The state of the job before you cancelled it. If it was `claimed`, a worker may already have done the work.' }
      example: { job: '00000000000000000012', state: ready }
    JobPage:
      type: object
      required: [jobs]
      properties:
        jobs: { type: array, items: { $ref: '#/components/schemas/Job' } }
        after: *nextPage
      example: { jobs: [*job] }
    Queue:
      type: object
      required: [name, ready, claimed, delayed, failed]
      properties:
        name: { type: string }
        ready: { type: integer }
        claimed: { type: integer }
        delayed: { type: integer }
        failed: { type: integer }
        atLeast: &atLeast { type: boolean, description: 'True if counting stopped at `maxCount`, so the real number may be higher.' }
      example: &queue { name: mail, ready: 40, claimed: 2, delayed: 1, failed: 0 }
    QueuePage:
      type: object
      required: [queues]
      properties:
        queues: { type: array, items: { $ref: '#/components/schemas/Queue' } }
        after: *nextPage
      example: { queues: [*queue] }
    MessagePage:
      type: object
      required: [messages, missed, position]
      properties:
        messages: { type: array, items: { $ref: '#/components/schemas/Item' } }
        missed: { type: integer, description: The number of messages before or between the returned messages that have expired or been deleted. }
        unverified: { type: boolean, description: True if more messages may be missing than `missed` reports. }
        position: { type: string, description: Pass this as `after` in your next request. }
      example: { messages: [{ id: '00000000000000000012', value: web 1.4 }], missed: 0, position: '00000000000000000013' }
    Subscriber:
      type: object
      required: [name, position]
      properties:
        name: { type: string }
        position: { type: string }
        lag: { type: integer, description: The number of stored messages after the subscriber's position. Omitted in the response to a PUT. }
        atLeast: *atLeast
      example: &subscriber { name: audit, position: '00000000000000000012', lag: 3 }
    Topic:
      type: object
      required: [name, messageCount, subscriberCount, lag]
      properties:
        name: { type: string }
        messageCount: { type: integer }
        subscriberCount: { type: integer }
        lag: { type: integer, description: The lag of the subscriber that is furthest behind. }
        atLeast: *atLeast
        subscribers: { type: array, items: { $ref: '#/components/schemas/Subscriber' }, description: The topic's subscribers. Omitted in a list of topics. }
        after: *nextPage
      example: { name: deploys, messageCount: 20, subscriberCount: 1, lag: 3, subscribers: [*subscriber] }
    TopicPage:
      type: object
      required: [topics]
      properties:
        topics: { type: array, items: { $ref: '#/components/schemas/Topic' } }
        after: *nextPage
      example: { topics: [{ name: deploys, messageCount: 20, subscriberCount: 1, lag: 3 }] }
    SearchPage:
      type: object
      required: [action, index, nodes]
      properties:
        action: { type: string, description: Always `search`. }
        index: { type: integer, format: int64, description: The index at which the tree was read. }
        nodes:
          type: array
          items: { $ref: '#/components/schemas/Node' }
        after: { type: string, description: Present if the search is not complete. Pass it as `after` to continue. }
    Error:
      type: object
      required: [errorCode, message, index]
      properties:
        errorCode: { type: integer }
        message: { type: string }
        cause: { type: string }
        index: { type: integer, format: int64, description: The index that the member had reached. }
        op: { type: integer, description: 'The position of the failed operation in a batch, counted from 0.' }
        reason: &undoReason { type: string, description: Why an undo was refused. `POST /v2/undo` lists the reasons. }
        keys: &undoReasonKeys { type: array, items: { type: string }, description: 'Up to 1,000 keys to which `reason` applies.' }
    BatchRequest:
      type: object
      required: [ops]
      additionalProperties: false
      properties:
        ops: { type: array, minItems: 1, maxItems: 1001, description: 'Up to 1,000 operations, and a `checkDir` before them.', items: { $ref: '#/components/schemas/BatchOp' } }
    BatchOp:
      type: object
      description: One operation in a batch. Its fields correspond to the parameters of a single write. The batch is rejected if a field is repeated or does not apply to the operation, or if the key has `.` or `..` as a segment.
      required: [op, key]
      additionalProperties: false
      properties:
        op: { type: string, enum: [set, create, createInOrder, update, compareAndSwap, delete, compareAndDelete, check, checkDir] }
        key: { type: string }
        value: { type: string }
        encoding: { type: string, enum: [base64], description: The encoding of `value` and `prevValue`. }
        ttl: { type: integer, format: int64, minimum: 0 }
        dir: { type: boolean }
        recursive: { type: boolean, description: Applies to `delete`. }
        refresh: { type: boolean, description: 'Applies to `set`, `update` and `compareAndSwap`.' }
        prevValue: { type: string, description: 'Applies to `compareAndSwap`, `compareAndDelete` and `check`. In a `check`, it can be empty.' }
        prevIndex: { type: integer, format: int64, minimum: 0, description: 'Applies to `compareAndSwap`, `compareAndDelete` and `check`. In a `checkDir`, no key below the directory may have a higher `modifiedIndex`.' }
        prevExist: { type: boolean, description: Applies to `check`. }
        keys: { type: integer, format: int64, minimum: 0, description: 'Applies to `checkDir`. The number of keys below the directory, at any depth. Hidden keys count. Directories, and the keys of locks and elections, do not.' }
    BatchResult:
      type: object
      required: [action, index, events]
      properties:
        action: { type: string, enum: [batch] }
        index: { type: integer, format: int64, description: The index after the batch. }
        events: { type: array, description: 'One event for each operation, except for `check` and `checkDir`.', items: { $ref: '#/components/schemas/Event' } }
    HistoryPage:
      type: object
      required: [index, events]
      properties:
        index: { type: integer, format: int64, description: The index that the member had reached. }
        events: { type: array, items: { $ref: '#/components/schemas/Revision' } }
    Revision:
      type: object
      description: An event in a key's history, with the time and user of the request that caused it.
      required: [action, node]
      properties:
        action: { type: string, enum: [set, create, update, delete, compareAndSwap, compareAndDelete, expire] }
        node: { $ref: '#/components/schemas/Node' }
        prevNode: { $ref: '#/components/schemas/Node' }
        time: { type: string, format: date-time, description: 'The time of the change, according to the clock of the member that accepted the request. Omitted for an expiry.' }
        user: { type: string, description: 'The authenticated user, if there was one.' }
    Member:
      type: object
      required: [id, name, peerURLs, clientURLs]
      properties:
        id: { type: string }
        name: { type: string }
        peerURLs: { type: array, items: { type: string } }
        clientURLs: { type: array, items: { type: string } }
        isLearner: { type: boolean, description: 'True for a learner, which serves clients but does not vote. Omitted for voting members.' }
    Permissions:
      type: object
      description: >-
        The key patterns that a role can read or write. A pattern that ends with `*`, such as `/app/*`, matches every key with that prefix.
        Any other pattern matches exactly one key.
      properties:
        kv:
          type: object
          properties:
            read: &texts { type: array, nullable: true, items: { type: string } }
            write: *texts
    Role:
      type: object
      required: [role, permissions]
      properties:
        role: { type: string }
        permissions: { $ref: '#/components/schemas/Permissions' }
    RoleChange:
      type: object
      description: To change an existing role, set `grant` or `revoke`. If you set neither, the role is created with `permissions`.
      required: [role]
      properties:
        role: { type: string, description: The same name as in the URL path. }
        permissions: { $ref: '#/components/schemas/Permissions' }
        grant: { $ref: '#/components/schemas/Permissions' }
        revoke: { $ref: '#/components/schemas/Permissions' }
    User:
      type: object
      required: [user]
      properties:
        user: { type: string }
        roles: { type: array, items: { $ref: '#/components/schemas/Role' } }
    UserRoles:
      type: object
      required: [user]
      properties:
        user: { type: string }
        roles: *texts
    UserChange:
      type: object
      description: To assign roles to a new user, set `roles`. To change the roles of an existing user, set `grant` or `revoke`.
      required: [user]
      properties:
        user: { type: string, description: The same name as in the URL path. }
        password: { type: string, format: password, description: 'The password, which can be up to 72 bytes.' }
        roles: *texts
        grant: *texts
        revoke: *texts
    Caller:
      type: object
      required: [enabled, user, method, roles, permissions]
      properties:
        enabled: { type: boolean, description: Whether authentication is enabled in the v2 API. }
        locked: { type: boolean, description: 'True if all access to the v2 keys is blocked because authentication is enabled only in the v3 API. Otherwise, this field is omitted.' }
        guardedBy: { type: string, description: "Set to `v3` if the v3 users control access to the v2 keys. The response then shows your v3 user and roles, and the permissions list the v2 paths that those roles' key ranges cover." }
        clusterKey: { type: boolean, description: 'True if the member runs with a cluster key, so that the cluster has one set of users.' }
        user: { type: string, description: Your user name. Empty if you are a guest or authentication is disabled. }
        method: { type: string, description: 'How you authenticated: `password`, `certificate`, `token` (v3 users only) or `none`.' }
        roles: { type: array, items: { type: string } }
        permissions: { $ref: '#/components/schemas/Permissions' }
    Unified:
      type: object
      required: [unified, authEnabled, users, roles, serviceKeys, serviceKeyCount]
      properties:
        unified: { type: boolean }
        authEnabled: { type: array, items: { type: string }, description: 'The APIs in which authentication is enabled: `v2`, `v3`, both or neither.' }
        unprotected: { type: string, description: The API whose keys this member serves without authentication because of `--unprotected-api`. This applies whether or not the cluster is unified. }
        users: { type: array, items: { $ref: '#/components/schemas/Gain' }, description: The users that gain access to the other API's keys when the cluster is unified. This applies if authentication is enabled in only one API. }
        roles: { type: array, items: { $ref: '#/components/schemas/Gain' }, description: The roles that gain access to the other API's keys when the cluster is unified. }
        guest: { $ref: '#/components/schemas/Gain' }
        serviceKeys: { type: array, items: { type: string }, description: 'The first 1,000 v3 keys below `/services/`.' }
        serviceKeyCount: { type: integer, format: int64 }
    Gain:
      type: object
      description: >-
        The keys that a user or role can access in the other API when the cluster is unified, formatted for display. Each entry is a key, a
        prefix followed by `*`, or a range written as `[KEY,END)`. Text with unprintable characters is quoted as a Go string.
      required: [name, read, write]
      properties:
        name: { type: string }
        read: { type: array, items: { type: string } }
        write: { type: array, items: { type: string } }
    StoreStats:
      type: object
      additionalProperties: { type: integer, format: int64 }
      example: { getsSuccess: 4, getsFail: 1, setsSuccess: 3, setsFail: 0, watchers: 2, expireCount: 0 }
    SelfStats:
      type: object
      required: [name, id, state, startTime, leaderInfo, recvAppendRequestCnt, sendAppendRequestCnt]
      properties:
        name: { type: string }
        id: { type: string }
        state: { type: string, enum: [StateLeader, StateFollower] }
        startTime: { type: string, format: date-time }
        leaderInfo:
          type: object
          properties:
            leader: { type: string }
            uptime: { type: string }
            startTime: { type: string, format: date-time }
        recvAppendRequestCnt: { type: integer, format: int64 }
        sendAppendRequestCnt: { type: integer, format: int64 }
        recvPkgRate: { type: number, description: Messages per second. }
        recvBandwidthRate: { type: number, description: Bytes per second. }
        sendPkgRate: { type: number, description: Messages per second. }
        sendBandwidthRate: { type: number, description: Bytes per second. }
    LeaderStats:
      type: object
      required: [leader, followers]
      properties:
        leader: { type: string }
        followers:
          type: object
          additionalProperties:
            type: object
            required: [latency, counts]
            properties:
              latency:
                type: object
                properties:
                  current: { type: number }
                  average: { type: number }
                  standardDeviation: { type: number }
                  minimum: { type: number }
                  maximum: { type: number }
              counts:
                type: object
                properties:
                  fail: { type: integer, format: int64 }
                  success: { type: integer, format: int64 }
    GroupStats:
      type: object
      required: [closedIndex, groups, meta]
      properties:
        closedIndex: { type: integer, format: int64, description: This member has applied all changes in all Raft groups up to this index. }
        groups:
          type: array
          items:
            type: object
            required: [group, leader, term, raftIndex, index, hash, voters, skippedEntries]
            properties:
              group: { type: integer }
              leader: { type: string }
              term: { type: integer, format: int64 }
              raftIndex: { type: integer, format: int64 }
              index: { type: integer, format: int64 }
              hash: { type: string }
              voters: { type: array, items: { type: string } }
              storeBytes: { type: integer, format: int64, description: The disk space that the group's store uses on this member. }
              skippedEntries: { type: integer, format: int64 }
        meta:
          type: object
          description: The meta group, which is the Raft group that stores members, users and roles.
          properties:
            leader: { type: string }
            term: { type: integer, format: int64 }
            voters: { type: array, items: { type: string } }
        added:
          type: array
          description: Additional Raft groups that store no v2 keys, such as the group for the v3 API. Omitted if there are none.
          items: { $ref: '#/components/schemas/AddedGroupStats' }
        upgrade: { $ref: '#/components/schemas/UpgradeStats' }
        origin:
          type: object
          description: >-
            The start of the cluster's timeline, which is its history since it was last bootstrapped, restored or recovered. A higher index
            or revision means newer data only within the same timeline.
          properties:
            founding: { type: string, description: 'The random ID of the timeline, which changes with every bootstrap, restore and recovery.' }
            parent: { type: string, description: The timeline that the cluster was recovered from. }
            firstIndex: { type: integer, format: int64, description: The index at which a restored or recovered cluster began. }
    Usage:
      type: object
      description: The storage used by the keys below a prefix. `total` is exact, and equals the sum of `children` and `rest`.
      required: [total, children, rest, mostChanged, approximate, partial]
      properties:
        total: &usageCounts
          type: object
          required: [keys, bytes, changes]
          properties:
            keys: &usageKeys { type: integer, format: int64, description: 'The number of keys, not counting v2 directories.' }
            bytes: &usageBytes { type: integer, format: int64, description: 'The size of the current key names and values, before compression.' }
            changes: &usageChanges { type: integer, format: int64, description: The number of events in the history. }
        children:
          type: array
          description: The entries below the prefix, largest first. Up to three entries with many changes may be added beyond `limit`.
          items:
            type: object
            required: [prefix, dir, keys, bytes, changes]
            properties:
              prefix: &usagePrefix { type: string, description: "The entry's name, truncated to 1,024 bytes. If the name is not valid UTF-8, it contains escapes such as `\\xff`." }
              prefixBase64: &usageRaw { type: string, format: byte, description: The name in base64. Present only if the name is not valid UTF-8. }
              dir: { type: boolean, description: 'True if the entry covers all keys below this prefix, rather than a single key.' }
              keys: *usageKeys
              bytes: *usageBytes
              changes: *usageChanges
        rest: *usageCounts
        mostChanged:
          type: array
          description: Up to five of the most frequently changed keys, at any depth. If more than 10,000 keys have changed, the counts may be too low.
          items:
            type: object
            required: [prefix, changes]
            properties: { prefix: *usagePrefix, prefixBase64: *usageRaw, changes: *usageChanges }
        approximate: { type: boolean, description: "True if there are more than 10,000 children. Some of a listed child's usage may then be counted in `rest`." }
        partial: { type: boolean, description: True if your read permissions cover only part of the prefix. }
        historyBytes: { type: integer, format: int64, description: 'The approximate size of the events and old values in the history, before compression. Present only if the report covers all keys and the size is not 0.' }
    Traffic:
      type: object
      description: The load during a sample. The figures are totals, not rates.
      required: [seconds, members, rows]
      properties:
        seconds: { type: number, description: The duration of the sample. }
        members:
          type: array
          items:
            type: object
            required: [id, name, requests, bytes, seconds, watches]
            properties:
              id: { type: string }
              name: { type: string }
              error: { type: string, description: The reason why this member's traffic is missing from the sample. }
              requests: &trafficRequests { type: integer, format: int64 }
              bytes: &trafficBytes { type: integer, format: int64, description: 'The total size of requests, responses and events, excluding headers.' }
              seconds: &trafficSeconds { type: number, description: 'The total duration of the requests. Requests that wait, for example for an event or a lock, are excluded.' }
              watches: &trafficWatches { type: integer, format: int64, description: The number of watches and other waiting requests that were open at the end of the sample. }
        rows:
          type: array
          description: >-
            The sources of traffic, highest load first. Each request is counted in exactly one row. Rows with little load are first merged
            under a shorter prefix, and then into rows that show `*` as the address, user and operation.
          items:
            type: object
            required: [user, address, operation, prefix, requests, bytes, seconds, watches]
            properties:
              user: { type: string, description: 'The user name, or empty for unauthenticated requests.' }
              address: { type: string, description: "The client's IP address, or `CLIENT via PROXY`. In the second form, `CLIENT` comes from the `X-Forwarded-For` header and is not verified." }
              operation: { type: string, description: 'The type of request, such as `GET /v2/keys` or `KV/Range`.' }
              prefix: { type: string, description: 'A key, or the common prefix of several keys. A batch or transaction is counted under its first key.' }
              requests: *trafficRequests
              bytes: *trafficBytes
              seconds: *trafficSeconds
              watches: *trafficWatches
    ClusterReport:
      type: object
      required: [self, time, quorum, members, groups, findings]
      properties:
        self: { type: string, description: The ID of the member that produced the report. }
        time: { type: string, format: date-time, description: 'When the reporting member queried the members, according to its own clock.' }
        quorum:
          type: object
          required: [ok, voters, reachable]
          properties:
            ok: { type: boolean, description: Whether the reporting member can reach a quorum in every Raft group. }
            reason: { type: string, description: The reason why it cannot reach a quorum. }
            voters: { type: integer, description: The number of voting members that have started. }
            reachable: { type: integer, description: The number of those voting members that the reporting member can reach. }
        members:
          type: array
          description: The members, sorted by name.
          items:
            type: object
            required: [id, name, peerURLs, clientURLs, state]
            properties:
              id: { type: string }
              name: { type: string }
              peerURLs: { type: array, items: { type: string } }
              clientURLs: { type: array, items: { type: string } }
              isLearner: { type: boolean }
              state: { type: string, description: '`ready`, `unready`, `unreachable` or `unstarted`. Future releases may add states.' }
              reason: { type: string, description: The reason why the member is not ready. }
              figures: { $ref: '#/components/schemas/MemberFigures' }
        groups:
          type: array
          items:
            type: object
            required: [name, leader, term, voters]
            properties:
              name: { type: string, description: 'The name of the Raft group: a number for a group of v2 keys, `flat` for the v3 keys, or `meta`.' }
              leader: { type: string, description: "The member ID of the group's leader, or empty if no leader is known." }
              term: { type: integer, format: int64 }
              voters: { type: array, items: { type: string } }
        upgrade: { $ref: '#/components/schemas/UpgradeStats' }
        findings:
          type: array
          description: The same findings that `witanctl doctor` reports, most severe first.
          items:
            type: object
            required: [severity, what, advice]
            properties:
              severity: { type: string, description: '`problem`, `warning` or `note`.' }
              what: { type: string }
              advice: { type: string }
    MemberFigures:
      type: object
      description: The statistics that a member reports about itself. Omitted if the member did not respond.
      required: [version, startTime, index, lag, sizeBytes, memoryBytes, diskBytes, diskFreeBytes, certificates, traffic]
      properties:
        version: { type: string }
        startTime: { type: string, format: date-time }
        index: { type: integer, format: int64 }
        lag: { type: integer, format: int64, description: 'How many log entries this member is behind the most up-to-date replicas. The number is approximate, because members are not queried at exactly the same time.' }
        sizeBytes: { type: integer, format: int64, description: The disk space used by the stores and the Raft log. }
        memoryBytes: { type: integer, format: int64 }
        diskBytes: { type: integer, format: int64 }
        diskFreeBytes: { type: integer, format: int64 }
        v3:
          type: object
          description: Omitted until the cluster serves the v3 API.
          properties:
            revision: { type: integer, format: int64 }
            compactedRevision: { type: integer, format: int64 }
            keys: { type: integer, format: int64 }
            leases: { type: integer, format: int64 }
            liveBytes: { type: integer, format: int64 }
            historyBytes: { type: integer, format: int64 }
            quotaBytes: { type: integer, format: int64 }
            alarms: { type: array, items: { type: string } }
        certificates:
          type: array
          items:
            type: object
            required: [side, kind, subject, expires, soon]
            properties:
              side: { type: string, description: '`client` or `peer`.' }
              kind: { type: string, description: '`certificate`, `intermediate`, `ca`, `extra-ca` or `crl`.' }
              subject: { type: string }
              expires: { type: string, format: date-time }
              soon: { type: boolean, description: True if it expires soon enough that the member logs a warning. }
              renews: { type: boolean, description: True if the member renews it automatically. }
        backup:
          type: object
          description: The state of scheduled backups. Omitted if the member makes none.
          required: [intervalSeconds, failures]
          properties:
            last: { type: string, format: date-time, description: The time of the last successful backup. Omitted if none is known. }
            intervalSeconds: { type: number }
            failures: { type: integer, format: int64 }
        archive:
          type: object
          description: The state of continuous backup. Present only if the member runs with `--backup-continuous`.
          required: [ageSeconds, late, failures]
          properties:
            ageSeconds: { type: number, description: How many seconds of recent writes you would lose if all machines were lost now. It is normally below 10. }
            late: { type: boolean, description: True if `ageSeconds` is above 30. An entry in `findings` then gives the cause. }
            failures: { type: integer, format: int64, description: The number of failed uploads and gaps in the backup archive since `startTime`. }
        traffic:
          type: object
          description: The requests for keys and leases since `startTime`. Requests that wait by design, such as watches, are excluded.
          required: [reads, writes, failed, latency]
          properties:
            reads: { type: integer, format: int64 }
            writes: { type: integer, format: int64 }
            failed: { type: integer, format: int64, description: The number of reads and writes that failed with a server error. }
            latency:
              type: array
              description: A cumulative latency histogram, in ascending order. Requests that are slower than the last bucket's limit are not counted in any bucket.
              items:
                type: object
                required: [seconds, count]
                properties:
                  seconds: { type: number }
                  count: { type: integer, format: int64 }
    AddedGroupStats:
      type: object
      required: [kind, leader, term, raftIndex, hash, voters, storeBytes]
      properties:
        kind: { type: string }
        leader: { type: string }
        term: { type: integer, format: int64 }
        raftIndex: { type: integer, format: int64 }
        hash: { type: string }
        voters: { type: array, items: { type: string } }
        storeBytes: { type: integer, format: int64 }
    UpgradeStats:
      type: object
      description: The cluster version, which determines the data formats that members may store and send.
      required: [clusterVersion, supported, offered, directory, waitsFor]
      properties:
        clusterVersion: { type: integer }
        supported: { type: integer, description: The newest cluster version that this member's binary supports. }
        offered: { type: integer, description: The newest cluster version that this member's `--max-cluster-version` allows. }
        directory: { type: integer, description: The cluster version that a binary must support to open this member's data directory. }
        waitsFor:
          type: array
          description: The members that prevent the cluster from upgrading to the `supported` version.
          items: { $ref: '#/components/schemas/UpgradeWait' }
    UpgradeWait:
      type: object
      required: [id, name, reason]
      properties:
        id: { type: string }
        name: { type: string }
        reason: { type: string, description: '`older-binary`, `held` (by `--max-cluster-version`), `unreachable` or `starting`. Future releases may add reasons.' }
    FlatKey:
      type: object
      description: A v3 key, or a change to one. A key or value that is not valid UTF-8 is returned in `keyBase64` or `valueBase64` instead.
      required: [modRevision]
      properties:
        type: { type: string, enum: [put, delete], description: The type of change. Present only in events. A delete event carries only the key and `modRevision`. }
        key: { type: string }
        keyBase64: { type: string, format: byte }
        value: { type: string }
        valueBase64: { type: string, format: byte }
        createRevision: { type: integer, format: int64 }
        modRevision: { type: integer, format: int64 }
        version: { type: integer, format: int64 }
        lease: { type: string }
        ttl: { type: integer, format: int64, description: "The lease's TTL in seconds. After a PUT with `ttl`, this is the granted TTL. In a listing with `leases`, it is the remaining TTL." }
    FlatSubPrefix:
      type: object
      description: A common prefix of keys, ending with the `delimiter`.
      properties:
        key: { type: string }
        keyBase64: { type: string, format: byte }
    FlatResult:
      type: object
      required: [revision]
      properties:
        revision: { type: integer, format: int64 }
        kvs: { type: array, items: { $ref: '#/components/schemas/FlatKey' } }
        prefixes: { type: array, items: { $ref: '#/components/schemas/FlatSubPrefix' } }
        events: { type: array, items: { $ref: '#/components/schemas/FlatKey' } }
        count: { type: integer, format: int64 }
        deleted: { type: integer, format: int64 }
        next: { type: string, description: 'The query string for the next page, as in the `Link` header.' }
    V3Error:
      type: object
      properties:
        error: { type: string }
        message: { type: string, description: The same as `error`. }
        code: { type: integer, description: The gRPC status code. }
        reason: *undoReason
        keys: *undoReasonKeys
    V3StreamError:
      type: object
      description: The error that ended a stream. `grpc_code` has the same value as `code`.
      properties:
        grpc_code: { type: integer }
        http_code: { type: integer }
        message: { type: string }
        http_status: { type: string }
        code: { type: integer }

    # The messages of etcd's v3 API. A test compares each with the descriptor that x-proto names.
    V3RangeRequest:
      type: object
      x-proto: etcdserverpb.RangeRequest
      properties:
        key: { type: string, format: byte }
        range_end: { type: string, format: byte }
        limit: { type: string, format: int64 }
        revision: { type: string, format: int64 }
        sort_order: { type: string, enum: [NONE, ASCEND, DESCEND] }
        sort_target: { type: string, enum: [KEY, VERSION, CREATE, MOD, VALUE] }
        serializable: { type: boolean }
        keys_only: { type: boolean }
        count_only: { type: boolean }
        min_mod_revision: { type: string, format: int64 }
        max_mod_revision: { type: string, format: int64 }
        min_create_revision: { type: string, format: int64 }
        max_create_revision: { type: string, format: int64 }
    V3RangeResponse:
      x-go-name: V3RangeResult
      type: object
      x-proto: etcdserverpb.RangeResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        kvs: { type: array, items: { $ref: '#/components/schemas/V3KeyValue' } }
        more: { type: boolean }
        count: { type: string, format: int64 }
    V3ResponseHeader:
      type: object
      x-proto: etcdserverpb.ResponseHeader
      properties:
        cluster_id: { type: string, format: uint64 }
        member_id: { type: string, format: uint64 }
        revision: { type: string, format: int64 }
        raft_term: { type: string, format: uint64 }
    V3KeyValue:
      type: object
      x-proto: mvccpb.KeyValue
      properties:
        key: { type: string, format: byte }
        create_revision: { type: string, format: int64 }
        mod_revision: { type: string, format: int64 }
        version: { type: string, format: int64 }
        value: { type: string, format: byte }
        lease: { type: string, format: int64 }
    V3PutRequest:
      type: object
      x-proto: etcdserverpb.PutRequest
      properties:
        key: { type: string, format: byte }
        value: { type: string, format: byte }
        lease: { type: string, format: int64 }
        prev_kv: { type: boolean }
        ignore_value: { type: boolean }
        ignore_lease: { type: boolean }
    V3PutResponse:
      x-go-name: V3PutResult
      type: object
      x-proto: etcdserverpb.PutResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        prev_kv: { $ref: '#/components/schemas/V3KeyValue' }
    V3DeleteRangeRequest:
      type: object
      x-proto: etcdserverpb.DeleteRangeRequest
      properties:
        key: { type: string, format: byte }
        range_end: { type: string, format: byte }
        prev_kv: { type: boolean }
    V3DeleteRangeResponse:
      x-go-name: V3DeleteRangeResult
      type: object
      x-proto: etcdserverpb.DeleteRangeResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        deleted: { type: string, format: int64 }
        prev_kvs: { type: array, items: { $ref: '#/components/schemas/V3KeyValue' } }
    V3TxnRequest:
      type: object
      x-proto: etcdserverpb.TxnRequest
      properties:
        compare: { type: array, items: { $ref: '#/components/schemas/V3Compare' } }
        success: { type: array, items: { $ref: '#/components/schemas/V3RequestOp' } }
        failure: { type: array, items: { $ref: '#/components/schemas/V3RequestOp' } }
    V3Compare:
      type: object
      x-proto: etcdserverpb.Compare
      properties:
        result: { type: string, enum: [EQUAL, GREATER, LESS, NOT_EQUAL] }
        target: { type: string, enum: [VERSION, CREATE, MOD, VALUE, LEASE] }
        key: { type: string, format: byte }
        version: { type: string, format: int64 }
        create_revision: { type: string, format: int64 }
        mod_revision: { type: string, format: int64 }
        value: { type: string, format: byte }
        lease: { type: string, format: int64 }
        range_end: { type: string, format: byte }
    V3RequestOp:
      type: object
      x-proto: etcdserverpb.RequestOp
      properties:
        request_range: { $ref: '#/components/schemas/V3RangeRequest' }
        request_put: { $ref: '#/components/schemas/V3PutRequest' }
        request_delete_range: { $ref: '#/components/schemas/V3DeleteRangeRequest' }
        request_txn: { $ref: '#/components/schemas/V3TxnRequest' }
    V3TxnResponse:
      x-go-name: V3TxnResult
      type: object
      x-proto: etcdserverpb.TxnResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        succeeded: { type: boolean }
        responses: { type: array, items: { $ref: '#/components/schemas/V3ResponseOp' } }
    V3ResponseOp:
      type: object
      x-proto: etcdserverpb.ResponseOp
      properties:
        response_range: { $ref: '#/components/schemas/V3RangeResponse' }
        response_put: { $ref: '#/components/schemas/V3PutResponse' }
        response_delete_range: { $ref: '#/components/schemas/V3DeleteRangeResponse' }
        response_txn: { $ref: '#/components/schemas/V3TxnResponse' }
    V3CompactionRequest:
      type: object
      x-proto: etcdserverpb.CompactionRequest
      properties:
        revision: { type: string, format: int64 }
        physical: { type: boolean }
    V3CompactionResponse:
      type: object
      x-proto: etcdserverpb.CompactionResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3WatchRequest:
      type: object
      x-proto: etcdserverpb.WatchRequest
      properties:
        create_request: { $ref: '#/components/schemas/V3WatchCreateRequest' }
        cancel_request: { $ref: '#/components/schemas/V3WatchCancelRequest' }
        progress_request: { $ref: '#/components/schemas/V3WatchProgressRequest' }
    V3WatchCreateRequest:
      type: object
      x-proto: etcdserverpb.WatchCreateRequest
      properties:
        key: { type: string, format: byte }
        range_end: { type: string, format: byte }
        start_revision: { type: string, format: int64 }
        progress_notify: { type: boolean }
        filters: { type: array, items: { type: string, enum: [NOPUT, NODELETE] } }
        prev_kv: { type: boolean }
        watch_id: { type: string, format: int64 }
        fragment: { type: boolean }
    V3WatchCancelRequest:
      type: object
      x-proto: etcdserverpb.WatchCancelRequest
      properties:
        watch_id: { type: string, format: int64 }
    V3WatchProgressRequest:
      type: object
      x-proto: etcdserverpb.WatchProgressRequest
    V3WatchResponse:
      x-go-name: V3WatchResult
      type: object
      x-proto: etcdserverpb.WatchResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        watch_id: { type: string, format: int64 }
        created: { type: boolean }
        canceled: { type: boolean }
        compact_revision: { type: string, format: int64 }
        cancel_reason: { type: string }
        fragment: { type: boolean }
        events: { type: array, items: { $ref: '#/components/schemas/V3Event' } }
    V3Event:
      type: object
      x-proto: mvccpb.Event
      properties:
        type: { type: string, enum: [PUT, DELETE] }
        kv: { $ref: '#/components/schemas/V3KeyValue' }
        prev_kv: { $ref: '#/components/schemas/V3KeyValue' }
    V3LeaseGrantRequest:
      type: object
      x-proto: etcdserverpb.LeaseGrantRequest
      properties:
        TTL: { type: string, format: int64 }
        ID: { type: string, format: int64 }
    V3LeaseGrantResponse:
      x-go-name: V3LeaseGrantResult
      type: object
      x-proto: etcdserverpb.LeaseGrantResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        ID: { type: string, format: int64 }
        TTL: { type: string, format: int64 }
        error: { type: string }
    V3LeaseRevokeRequest:
      type: object
      x-proto: etcdserverpb.LeaseRevokeRequest
      properties:
        ID: { type: string, format: int64 }
    V3LeaseRevokeResponse:
      x-go-name: V3LeaseRevokeResult
      type: object
      x-proto: etcdserverpb.LeaseRevokeResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3LeaseKeepAliveRequest:
      type: object
      x-proto: etcdserverpb.LeaseKeepAliveRequest
      properties:
        ID: { type: string, format: int64 }
    V3LeaseKeepAliveResponse:
      x-go-name: V3LeaseKeepAliveResult
      type: object
      x-proto: etcdserverpb.LeaseKeepAliveResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        ID: { type: string, format: int64 }
        TTL: { type: string, format: int64 }
    V3LeaseTimeToLiveRequest:
      type: object
      x-proto: etcdserverpb.LeaseTimeToLiveRequest
      properties:
        ID: { type: string, format: int64 }
        keys: { type: boolean }
    V3LeaseTimeToLiveResponse:
      x-go-name: V3LeaseTimeToLiveResult
      type: object
      x-proto: etcdserverpb.LeaseTimeToLiveResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        ID: { type: string, format: int64 }
        TTL: { type: string, format: int64 }
        grantedTTL: { type: string, format: int64 }
        keys: { type: array, items: { type: string, format: byte } }
    V3LeaseLeasesRequest:
      type: object
      x-proto: etcdserverpb.LeaseLeasesRequest
    V3LeaseLeasesResponse:
      x-go-name: V3LeaseLeasesResult
      type: object
      x-proto: etcdserverpb.LeaseLeasesResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        leases: { type: array, items: { $ref: '#/components/schemas/V3LeaseStatus' } }
    V3LeaseStatus:
      type: object
      x-proto: etcdserverpb.LeaseStatus
      properties:
        ID: { type: string, format: int64 }
    V3LockRequest:
      type: object
      x-proto: v3lockpb.LockRequest
      properties:
        name: { type: string, format: byte }
        lease: { type: string, format: int64 }
    V3LockResponse:
      x-go-name: V3LockResult
      type: object
      x-proto: v3lockpb.LockResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        key: { type: string, format: byte }
    V3UnlockRequest:
      type: object
      x-proto: v3lockpb.UnlockRequest
      properties:
        key: { type: string, format: byte }
    V3UnlockResponse:
      x-go-name: V3UnlockResult
      type: object
      x-proto: v3lockpb.UnlockResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3CampaignRequest:
      type: object
      x-proto: v3electionpb.CampaignRequest
      properties:
        name: { type: string, format: byte }
        lease: { type: string, format: int64 }
        value: { type: string, format: byte }
    V3CampaignResponse:
      x-go-name: V3CampaignResult
      type: object
      x-proto: v3electionpb.CampaignResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        leader: { $ref: '#/components/schemas/V3LeaderKey' }
    V3LeaderKey:
      type: object
      x-proto: v3electionpb.LeaderKey
      properties:
        name: { type: string, format: byte }
        key: { type: string, format: byte }
        rev: { type: string, format: int64 }
        lease: { type: string, format: int64 }
    V3ProclaimRequest:
      type: object
      x-proto: v3electionpb.ProclaimRequest
      properties:
        leader: { $ref: '#/components/schemas/V3LeaderKey' }
        value: { type: string, format: byte }
    V3ProclaimResponse:
      x-go-name: V3ProclaimResult
      type: object
      x-proto: v3electionpb.ProclaimResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3LeaderRequest:
      type: object
      x-proto: v3electionpb.LeaderRequest
      properties:
        name: { type: string, format: byte }
    V3LeaderResponse:
      x-go-name: V3LeaderResult
      type: object
      x-proto: v3electionpb.LeaderResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        kv: { $ref: '#/components/schemas/V3KeyValue' }
    V3ResignRequest:
      type: object
      x-proto: v3electionpb.ResignRequest
      properties:
        leader: { $ref: '#/components/schemas/V3LeaderKey' }
    V3ResignResponse:
      x-go-name: V3ResignResult
      type: object
      x-proto: v3electionpb.ResignResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3MemberListRequest:
      type: object
      x-proto: etcdserverpb.MemberListRequest
      properties:
        linearizable: { type: boolean }
    V3MemberListResponse:
      x-go-name: V3MemberListResult
      type: object
      x-proto: etcdserverpb.MemberListResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        members: { type: array, items: { $ref: '#/components/schemas/V3Member' } }
    V3Member:
      type: object
      x-proto: etcdserverpb.Member
      properties:
        ID: { type: string, format: uint64 }
        name: { type: string }
        peerURLs: { type: array, items: { type: string } }
        clientURLs: { type: array, items: { type: string } }
        isLearner: { type: boolean }
    V3MemberAddRequest:
      type: object
      x-proto: etcdserverpb.MemberAddRequest
      properties:
        peerURLs: { type: array, items: { type: string } }
        isLearner: { type: boolean }
    V3MemberAddResponse:
      x-go-name: V3MemberAddResult
      type: object
      x-proto: etcdserverpb.MemberAddResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        member: { $ref: '#/components/schemas/V3Member' }
        members: { type: array, items: { $ref: '#/components/schemas/V3Member' } }
    V3MemberUpdateRequest:
      type: object
      x-proto: etcdserverpb.MemberUpdateRequest
      properties:
        ID: { type: string, format: uint64 }
        peerURLs: { type: array, items: { type: string } }
    V3MemberUpdateResponse:
      x-go-name: V3MemberUpdateResult
      type: object
      x-proto: etcdserverpb.MemberUpdateResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        members: { type: array, items: { $ref: '#/components/schemas/V3Member' } }
    V3MemberPromoteRequest:
      type: object
      x-proto: etcdserverpb.MemberPromoteRequest
      properties:
        ID: { type: string, format: uint64 }
    V3MemberPromoteResponse:
      x-go-name: V3MemberPromoteResult
      type: object
      x-proto: etcdserverpb.MemberPromoteResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        members: { type: array, items: { $ref: '#/components/schemas/V3Member' } }
    V3MemberRemoveRequest:
      type: object
      x-proto: etcdserverpb.MemberRemoveRequest
      properties:
        ID: { type: string, format: uint64 }
    V3MemberRemoveResponse:
      x-go-name: V3MemberRemoveResult
      type: object
      x-proto: etcdserverpb.MemberRemoveResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        members: { type: array, items: { $ref: '#/components/schemas/V3Member' } }
    V3StatusRequest:
      type: object
      x-proto: etcdserverpb.StatusRequest
    V3StatusResponse:
      x-go-name: V3StatusResult
      type: object
      x-proto: etcdserverpb.StatusResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        version: { type: string }
        dbSize: { type: string, format: int64 }
        leader: { type: string, format: uint64 }
        raftIndex: { type: string, format: uint64 }
        raftTerm: { type: string, format: uint64 }
        raftAppliedIndex: { type: string, format: uint64 }
        errors: { type: array, items: { type: string } }
        dbSizeInUse: { type: string, format: int64 }
        isLearner: { type: boolean }
        storageVersion: { type: string }
        dbSizeQuota: { type: string, format: int64 }
        downgradeInfo: { $ref: '#/components/schemas/V3DowngradeInfo' }
    V3DowngradeInfo:
      type: object
      x-proto: etcdserverpb.DowngradeInfo
      properties:
        enabled: { type: boolean }
        targetVersion: { type: string }
    V3AlarmRequest:
      type: object
      x-proto: etcdserverpb.AlarmRequest
      properties:
        action: { type: string, enum: [GET, ACTIVATE, DEACTIVATE] }
        memberID: { type: string, format: uint64 }
        alarm: { type: string, enum: [NONE, NOSPACE, CORRUPT] }
    V3AlarmResponse:
      x-go-name: V3AlarmResult
      type: object
      x-proto: etcdserverpb.AlarmResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        alarms: { type: array, items: { $ref: '#/components/schemas/V3AlarmMember' } }
    V3AlarmMember:
      type: object
      x-proto: etcdserverpb.AlarmMember
      properties:
        memberID: { type: string, format: uint64 }
        alarm: { type: string, enum: [NONE, NOSPACE, CORRUPT] }
    V3DefragmentRequest:
      type: object
      x-proto: etcdserverpb.DefragmentRequest
    V3DefragmentResponse:
      x-go-name: V3DefragmentResult
      type: object
      x-proto: etcdserverpb.DefragmentResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3HashRequest:
      type: object
      x-proto: etcdserverpb.HashRequest
    V3HashResponse:
      x-go-name: V3HashResult
      type: object
      x-proto: etcdserverpb.HashResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        hash: { type: integer, format: int64 }
    V3SnapshotRequest:
      type: object
      x-proto: etcdserverpb.SnapshotRequest
    V3SnapshotResponse:
      x-go-name: V3SnapshotResult
      type: object
      x-proto: etcdserverpb.SnapshotResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        remaining_bytes: { type: string, format: uint64 }
        blob: { type: string, format: byte }
        version: { type: string }
    V3HashKVRequest:
      type: object
      x-proto: etcdserverpb.HashKVRequest
      properties:
        revision: { type: string, format: int64 }
    V3HashKVResponse:
      x-go-name: V3HashKVResult
      type: object
      x-proto: etcdserverpb.HashKVResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        hash: { type: integer, format: int64 }
        compact_revision: { type: string, format: int64 }
        hash_revision: { type: string, format: int64 }
    V3MoveLeaderRequest:
      type: object
      x-proto: etcdserverpb.MoveLeaderRequest
      properties:
        targetID: { type: string, format: uint64 }
    V3MoveLeaderResponse:
      x-go-name: V3MoveLeaderResult
      type: object
      x-proto: etcdserverpb.MoveLeaderResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthStatusRequest:
      type: object
      x-proto: etcdserverpb.AuthStatusRequest
    V3AuthStatusResponse:
      x-go-name: V3AuthStatusResult
      type: object
      x-proto: etcdserverpb.AuthStatusResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        enabled: { type: boolean }
        authRevision: { type: string, format: uint64 }
    V3AuthEnableRequest:
      type: object
      x-proto: etcdserverpb.AuthEnableRequest
    V3AuthEnableResponse:
      x-go-name: V3AuthEnableResult
      type: object
      x-proto: etcdserverpb.AuthEnableResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthDisableRequest:
      type: object
      x-proto: etcdserverpb.AuthDisableRequest
    V3AuthDisableResponse:
      x-go-name: V3AuthDisableResult
      type: object
      x-proto: etcdserverpb.AuthDisableResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthenticateRequest:
      type: object
      x-proto: etcdserverpb.AuthenticateRequest
      properties:
        name: { type: string }
        password: { type: string }
    V3AuthenticateResponse:
      x-go-name: V3AuthenticateResult
      type: object
      x-proto: etcdserverpb.AuthenticateResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        token: { type: string }
    V3AuthUserAddRequest:
      type: object
      x-proto: etcdserverpb.AuthUserAddRequest
      properties:
        name: { type: string }
        password: { type: string }
        options: { $ref: '#/components/schemas/V3UserAddOptions' }
        hashedPassword: { type: string, description: A bcrypt hash in base64. It is used only if `password` is empty. }
    V3AuthUserAddResponse:
      type: object
      x-proto: etcdserverpb.AuthUserAddResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthUserGetRequest:
      type: object
      x-proto: etcdserverpb.AuthUserGetRequest
      properties:
        name: { type: string }
    V3AuthUserGetResponse:
      type: object
      x-proto: etcdserverpb.AuthUserGetResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        roles: { type: array, items: { type: string } }
    V3AuthUserListRequest:
      type: object
      x-proto: etcdserverpb.AuthUserListRequest
    V3AuthUserListResponse:
      type: object
      x-proto: etcdserverpb.AuthUserListResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        users: { type: array, items: { type: string } }
    V3AuthUserDeleteRequest:
      type: object
      x-proto: etcdserverpb.AuthUserDeleteRequest
      properties:
        name: { type: string }
    V3AuthUserDeleteResponse:
      type: object
      x-proto: etcdserverpb.AuthUserDeleteResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthUserChangePasswordRequest:
      type: object
      x-proto: etcdserverpb.AuthUserChangePasswordRequest
      properties:
        name: { type: string }
        password: { type: string }
        hashedPassword: { type: string }
    V3AuthUserChangePasswordResponse:
      type: object
      x-proto: etcdserverpb.AuthUserChangePasswordResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthUserGrantRoleRequest:
      type: object
      x-proto: etcdserverpb.AuthUserGrantRoleRequest
      properties:
        user: { type: string }
        role: { type: string }
    V3AuthUserGrantRoleResponse:
      type: object
      x-proto: etcdserverpb.AuthUserGrantRoleResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthUserRevokeRoleRequest:
      type: object
      x-proto: etcdserverpb.AuthUserRevokeRoleRequest
      properties:
        name: { type: string }
        role: { type: string }
    V3AuthUserRevokeRoleResponse:
      type: object
      x-proto: etcdserverpb.AuthUserRevokeRoleResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthRoleAddRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleAddRequest
      properties:
        name: { type: string }
    V3AuthRoleAddResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleAddResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthRoleGetRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleGetRequest
      properties:
        role: { type: string }
    V3AuthRoleGetResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleGetResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        perm: { type: array, items: { $ref: '#/components/schemas/V3Permission' } }
    V3AuthRoleListRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleListRequest
    V3AuthRoleListResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleListResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
        roles: { type: array, items: { type: string } }
    V3AuthRoleDeleteRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleDeleteRequest
      properties:
        role: { type: string }
    V3AuthRoleDeleteResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleDeleteResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthRoleGrantPermissionRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleGrantPermissionRequest
      properties:
        name: { type: string }
        perm: { $ref: '#/components/schemas/V3Permission' }
    V3AuthRoleGrantPermissionResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleGrantPermissionResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3AuthRoleRevokePermissionRequest:
      type: object
      x-proto: etcdserverpb.AuthRoleRevokePermissionRequest
      properties:
        role: { type: string }
        key: { type: string, format: byte }
        range_end: { type: string, format: byte }
    V3AuthRoleRevokePermissionResponse:
      type: object
      x-proto: etcdserverpb.AuthRoleRevokePermissionResponse
      properties:
        header: { $ref: '#/components/schemas/V3ResponseHeader' }
    V3UserAddOptions:
      type: object
      x-proto: authpb.UserAddOptions
      properties:
        no_password: { type: boolean }
    V3Permission:
      type: object
      x-proto: authpb.Permission
      properties:
        permType: { type: string, enum: [READ, WRITE, READWRITE] }
        key: { type: string, format: byte }
        range_end: { type: string, format: byte }
