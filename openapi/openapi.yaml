openapi: 3.0.3
info:
  title: witan
  version: 0.0.0 # a server puts its own version here
  description: |
    A replicated key-value store for configuration, service discovery, locks and leader election. Write a key, read it, and wait for its next change:

    ```sh
    curl -X PUT http://127.0.0.1:2379/v2/keys/app/color -d value=blue
    curl http://127.0.0.1:2379/v2/keys/app/color
    curl 'http://127.0.0.1:2379/v2/keys/app/color?wait=true'
    ```

    A program follows a whole directory with `/v2/settings/app`, and `/v2/changes/app` lists who changed it.
    Open a section to see its requests and try them. Start with *keys* for etcd's v2 API, or with *flat keys* for v3.

    ## Conventions

    witan serves etcd's v2 API with additions, and its v3 API over HTTP. The two have separate keys: what is written below `/v2` is
    not found below `/v3`, nor the other way round. A cluster from `witan init` has one set of users for both.
    Without a cluster key, each API has its own users. While only one API has auth enabled, its users guard the keys of the other too; in a cluster that is not unified, those keys are refused.

    **v3** has two sections: *flat keys* for plain values at `/v3/keys`, and *v3* for etcd's calls, with users and leases.
    The following conventions are those of v2.

    **Keys** form a tree. A key is the rest of the path after `/v2/keys`, in which `%2F` means `/`. A write creates the
    directories above its key.

    **Indexes.** Every change has an index, higher than that of every earlier change. `modifiedIndex` and `createdIndex` of a
    node, `X-Etcd-Index` of a response and `waitIndex` of a watch are such indexes.

    **Parameters** of a PUT or POST go into the query or into a form body, which takes precedence. An empty `ttl` means none.
    A write is refused if a value, a TTL or a condition in it would be ignored.

    **Locks, elections, barriers, queues and topics** take their options in the query, where an unknown parameter is status 400. The body is the value.
    A duration is written as `30s` or `1m30s`. A waiter that disconnects leaves the line. The permissions are those of the keys.
    A lock, a lead or a claim has a `check`: as an operation of a batch, it makes the batch fail once that is lost.

    **Request ids.** Any request may have an `X-Request-Id` header. The response repeats it, and the access log, the audit log and traces
    show it. The server generates one for a request that it logs or traces and that has none.
    A client that polls may send `X-Witan-Poll: true`. The audit log then counts its repeated reads, and gives them one line in ten minutes.

    **Errors** have a code that is more specific than the status:

    | code | status | meaning |
    |---|---|---|
    | 100 | 404 | the key does not exist |
    | 101 | 412 | a condition is not met; `cause` says which |
    | 102 | 403 | the key is a directory, and a value is needed |
    | 104 | 400 | the key or an ancestor is a value, and a directory is needed |
    | 105 | 409, 412 | the key exists |
    | 107 | 400 | the root cannot be changed |
    | 108 | 403 | the directory is not empty |
    | 110 | 401, 403, 429 | wrong credentials or no permission; a change from a foreign origin; too many wrong passwords |
    | 201, 202, 203, 209, 210, 211, 212 | 400 | a parameter, a header, a form or a key is invalid; `cause` says which |
    | 209 | 408, 415, 421, 501 | the body took too long; it is compressed; the `Host` is not allowed; the gateway is read-only |
    | 209 | 410, 422 | an `Idempotency-Key` cannot be used again |
    | 210 | 413 | a value or a batch is too large |
    | 300 | 500, 502, 503, 504, 508 | no quorum, or a member or gateway that cannot serve the request now; retry, or try another member |
    | 300 | 429 | too many requests per second; nothing was done, wait for `Retry-After` |
    | 400, 401 | 400 | a watch was ended, or asks for changes that are no longer kept |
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
    description: The v2 keys below `/services` as services and their instances. A caller sees the services whose directories it may list. Not in etcd.
  - name: locks
    description: Locks and semaphores, on the v2 keys below `/locks`. Not in etcd.
  - name: elections
    description: Leader election, on the v2 keys below `/elections`. Not in etcd.
  - name: barriers
    description: Barriers, on the v2 keys below `/barriers`. Not in etcd.
  - name: queues
    description: Work queues, on the v2 keys below `/queues`. Each job goes to one worker at a time. Not in etcd.
  - name: topics
    description: Publish and subscribe, on the v2 keys below `/topics`. Each reader gets every message, in order. Not in etcd.
  - name: flat keys
    description: The keys of the v3 API, with plain values. An unknown or contradictory parameter is status 400.
  - name: members
    description: The members of the cluster. They can be changed while it runs.
  - name: auth
    description: >-
      Users and roles. Without a cluster key they are those of v2, and v3 has its own. While auth is enabled, only the role root may see or change them.
      With a cluster key, these routes act on v3's users while those guard v2's keys, unless the request has the header `X-Witan-Auth-Table: v2`.
  - name: health
    description: For load balancers, supervisors and monitoring.
  - name: operations
    description: Statistics and backups.
  - name: documentation
    description: This document, and pages to read and try it.
  - name: v3
    description: |
      etcd's v3 API as JSON; gRPC is served on the same port. A request is a POST of any media type, and an empty body is `{}`.
      Bytes are in base64, 64-bit numbers are strings, and a response leaves out fields that are zero or empty. A request may also have bare
      numbers and names in camel case. Headers `Grpc-Metadata-NAME` are the call's metadata, and `Grpc-Timeout` is its deadline.

      A stream responds with a line `{"result":…}` for each message, and after a failure with a last line `{"error":…}`.
      Its body may hold several requests, also while responses arrive. A GET may upgrade it to a WebSocket.

paths:
  /v2/keys/{key}:
    summary: A key
    parameters:
      - $ref: '#/components/parameters/key'
    get:
      tags: [keys]
      operationId: getKey
      summary: Read a key, list a directory, or watch either
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/app/color
        {"action":"get","node":{"key":"/app/color","value":"green","modifiedIndex":5,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/app/limits?raw=true'
        {"max":3}
        $ curl 'http://127.0.0.1:2379/v2/keys/app/color?atIndex=4'
        {"action":"get","node":{"key":"/app/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/app?keysOnly=true&limit=1&after=/app/color'
        {"action":"get","node":{"key":"/app","dir":true,"nodes":[{"key":"/app/limits","modifiedIndex":6,"createdIndex":6}],"modifiedIndex":4,"createdIndex":4}}
        $ curl 'http://127.0.0.1:2379/v2/keys/app?count=true'
        {"action":"count","node":{"key":"/app","dir":true,"modifiedIndex":4,"createdIndex":4},"count":2}
        $ curl 'http://127.0.0.1:2379/v2/keys/app?wait=true&recursive=true&waitIndex=5'
        {"action":"compareAndSwap","node":{"key":"/app/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/app/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
      description: |
        For a directory, the response lists its children, and with `recursive` all descendants. Keys that begin with `_` are hidden
        from listings.

        With `wait` the response is the next change of the key, or with `waitIndex` the first change from that index on, which may
        be in the past. Set no timeout in the client. An empty response with status 200 means: send the request again. With `stream`
        the response continues, with one JSON document for each change.

        To miss no change, read the key, then watch from `X-Etcd-Index` + 1, and after each event from its `modifiedIndex` + 1. Error 401
        means that the history does not go back that far: read again.

        With `limit`, `after` or `maxBytes` the response is one page. Follow `Link` until there is none, also after a short or empty
        page; all pages show the tree at one index. A recursive page that starts inside subdirectories repeats those directories.

        With `wait` and `Accept: text/event-stream` the response is a stream of server-sent events: `id` is the index, `event` the
        action, `data` the usual JSON. If the history is too short, the only event is `cleared`. A server that cannot serve the
        stream now responds with 200, `Retry-After` and no event, because browsers do not reconnect after another status.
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
          description: Respond with 503, or end the stream, once no quorum has confirmed the member's copy for this time, such as `15s`. Not in etcd.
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
      summary: The headers that a GET would have
      description: It cannot `wait`, and always reads this member's replica.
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
      summary: Write a key, optionally on a condition
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/app/color -XPUT -d value=blue
        {"action":"set","node":{"key":"/app/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl http://127.0.0.1:2379/v2/keys/app/color -XPUT -d value=green -d prevValue=blue
        {"action":"compareAndSwap","node":{"key":"/app/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/app/color","value":"blue","modifiedIndex":4,"createdIndex":4}}
        $ curl http://127.0.0.1:2379/v2/keys/app/color -XPUT -d value=red -d prevExist=false
        {"errorCode":105,"message":"Key already exists","cause":"/app/color","index":5}
        $ curl 'http://127.0.0.1:2379/v2/keys/app/limits?raw=true' -XPUT --data-binary '{"max":3}'
        {"action":"set","node":{"key":"/app/limits","value":"{\"max\":3}","modifiedIndex":6,"createdIndex":6}}
        $ curl http://127.0.0.1:2379/v2/keys/session -XPUT -d value=me -d ttl=3600
        {"action":"set","node":{"key":"/session","value":"me","expiration":"…","ttl":3600,"modifiedIndex":7,"createdIndex":7}}
      description: |
        By default any existing value is replaced. `prevExist=false` only creates the key, and `prevExist=true` only updates
        it. `prevIndex` and `prevValue` make the write a compare-and-swap, on which locks and elections are built. `refresh=true` with
        `ttl` sets a new TTL, keeps the value and notifies no watcher.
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
        $ curl http://127.0.0.1:2379/v2/keys/jobs -d value=first
        {"action":"create","node":{"key":"/jobs/00000000000000000008","value":"first","modifiedIndex":8,"createdIndex":8}}
      description: The server chooses a name that sorts after those of earlier keys, as a queue needs. A missing directory is created.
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
        $ curl 'http://127.0.0.1:2379/v2/keys/jobs?dir=true' -XDELETE
        {"errorCode":108,"message":"Directory not empty","cause":"/jobs","index":8}
        $ curl 'http://127.0.0.1:2379/v2/keys/jobs?recursive=true' -XDELETE
        {"action":"delete","node":{"key":"/jobs","dir":true,"modifiedIndex":9,"createdIndex":8},"prevNode":{"key":"/jobs","dir":true,"modifiedIndex":8,"createdIndex":8}}
      description: An empty directory needs `dir=true`, any other `recursive=true`.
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
      description: The same as `GET /v2/keys/{key}`, for the root.
      parameters: *readParameters
      responses: *readResponses
    head:
      tags: [keys]
      operationId: headRoot
      summary: The headers of a listing of the root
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
      summary: Refused, because the root cannot be changed
      requestBody: { $ref: '#/components/requestBodies/Change' }
      responses: &rootResponses
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '403': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      tags: [keys]
      operationId: deleteRoot
      summary: Refused, because the root cannot be deleted
      responses: *rootResponses

  /v2/events:
    get:
      tags: [keys]
      operationId: getEvents
      summary: Read the changes below a prefix, many at a time
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/events?prefix=/jobs&since=4'
        {"index":9,"events":[{"action":"create","node":{"key":"/jobs/00000000000000000008","value":"first","modifiedIndex":8,"createdIndex":8}},{"action":"delete","node":{"key":"/jobs","dir":true,"modifiedIndex":9,"createdIndex":8},"prevNode":{"key":"/jobs","dir":true,"modifiedIndex":8,"createdIndex":8}}]}
      description: |
        The changes that a recursive watch of `prefix` sees, in order. Continue with `since` = `index` + 1 to miss and repeat none.
        With `wait` the response comes at the first change or after `timeout`. `index` advances even if nothing changes
        below the prefix. Error 401 means that the history does not go back to `since`. Not in etcd.
      parameters: &eventsParameters
        - name: since
          in: query
          description: The lowest index wanted. Without it, the changes from now on.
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
          description: Respond with 503, or end the stream, once no quorum has confirmed the member's copy for this time, such as `15s`. Not in etcd.
          schema: { type: string }
        - name: waitIndex
          in: query
          description: It stands in for a missing `since`, and 0 means from now on.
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
      summary: The headers of a page of changes
      description: It cannot `wait`.
      parameters: *eventsParameters
      responses: *headResponses

  /v2/settings/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: The directory without its first slash.
        schema: { type: string, maxLength: 32768 }
        example: app
    get:
      tags: [keys]
      operationId: getSettings
      summary: Read all values below a directory, or wait until they differ
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/settings/app
        {"view":"…","index":9,"exists":true,"values":{"color":"green"…}}
      description: |
        A quorum read that never has part of a batch. A member that is cut off or stops responds with 503. A directory with more than
        10,000 keys and directories, or 2 MiB of names and values, gets 413. A key with a value is error 104. With several groups, `/` is error 209. Not in etcd.
      parameters:
        - name: wait
          in: query
          description: Respond when the values differ from `view`, or unchanged after `timeout`.
          schema: { type: boolean }
        - name: view
          in: query
          description: The `view` of the last response. With any other text, or none, the response comes at once.
          schema: { type: string }
        - name: timeout
          in: query
          description: The longest wait, such as `30s`. The default and the maximum are ten minutes.
          schema: { type: string }
        - name: maxStale
          in: query
          description: Accept the member's own copy if a quorum has confirmed it within this time, such as `5m`.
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
    head:
      tags: [keys]
      operationId: headSettings
      summary: The headers of a directory's settings
      parameters:
        - name: maxStale
          in: query
          description: Accept the member's own copy if a quorum has confirmed it within this time, such as `5m`.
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
      summary: Find nodes by a text in their key or value
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/search?q=green&in=value'
        {"action":"search","index":9,"nodes":[{"key":"/app/color","value":"green","modifiedIndex":5,"createdIndex":4}]}
      description: |
        Reads the directory `prefix` in path order. One request looks at about 100,000 nodes or 32 MiB at most, and returns
        what it has found, even if that is nothing. Follow `Link` until there is none. Not in etcd.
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
          description: With `glob` the whole key must match; `*` is any text, also with slashes, and `?` one character.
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
      summary: The headers of a search
      parameters: *searchParameters
      responses: *headResponses

  /v2/services:
    get:
      tags: [services]
      operationId: listServices
      summary: List the services and their instances
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/keys/services/web/a -XPUT -d 'value={"address":"10.0.0.5:8080","weight":3,"tags":["canary"]}'
        {"action":"set","node":{"key":"/services/web/a",…}}
        $ curl http://127.0.0.1:2379/v2/services
        {"index":…,"view":"…","services":[{"name":"web","instances":[{"id":"a","address":"10.0.0.5:8080","host":"10.0.0.5","port":8080,"weight":3,"tags":["canary"],"meta":{},"api":"v2"}]}],"skipped":[],"apis":["v2","v3"]}
      description: |
        An instance is the key `/services/NAME/ID`. Its value is an address, or a JSON object with `address`, `weight`, `tags` and `meta`.
        In a unified cluster the keys of v3 count too, also with the JSON of etcd's `naming/endpoints`.
        A long poll responds with the whole list, unless it asks for `partial`: after a change, after a change of the caller's permissions, after `timeout`, or when
        the member stops. Continue with `waitIndex` = `index` + 1 and `view` to miss no change. A caller who may list no service gets 401.
      parameters: &servicesParameters
        - name: tag
          in: query
          description: Only the instances that have all these tags, in any case.
          schema: { type: array, maxItems: 32, items: { type: string } }
        - name: format
          in: query
          description: With `prometheus` the response is that of Prometheus's HTTP service discovery.
          schema: { type: string, enum: [json, prometheus], default: json }
        - name: maxStale
          in: query
          description: Respond with 503 unless a quorum has confirmed the member's copy within this time, such as `30s`. 0, the default, means any age.
          schema: { type: string }
        - $ref: '#/components/parameters/quorum'
        - $ref: '#/components/parameters/wait'
        - $ref: '#/components/parameters/waitIndex'
        - name: view
          in: query
          description: With `wait`, the `view` of the last response. If the caller's permissions or the instances in v3 have changed since, the response comes at once.
          schema: { type: string }
        - name: timeout
          in: query
          description: How long to wait, as `30s`, `1m30s` or a number of seconds.
          schema: { type: string }
        - name: partial
          in: query
          description: With `wait`, `waitIndex` and `view`, the JSON list of all services may have only those that have changed. It then has `partial`.
          schema: { type: boolean }
      responses:
        '200':
          description: The services, or their targets.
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
      summary: The headers of the list of services
      description: It cannot `wait`.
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
        example: web
    get:
      tags: [services]
      operationId: getService
      summary: List the instances of one service
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/services/web?tag=canary'
        {"index":…,"view":"…","name":"web","instances":[{"id":"a","address":"10.0.0.5:8080","host":"10.0.0.5","port":8080,"weight":3,"tags":["canary"],"meta":{},"api":"v2"}],"skipped":[],"apis":["v2","v3"]}
        $ curl 'http://127.0.0.1:2379/v2/services/db?format=prometheus'
        []
      description: The parameters are those of `/v2/services`. A service that does not exist has no instances.
      parameters: *servicesParameters
      responses:
        '200':
          description: The instances, or their targets.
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
      summary: The headers of one service
      description: It cannot `wait`.
      parameters: *servicesParameters
      responses: *headResponses

  # The parameters in the following paths are no components, because those would become types of the Go client.
  /v2/services/{name}/{id}:
    parameters:
      - *serviceName
      - { name: id, in: path, required: true, description: 'The ID that the instance has chosen.', schema: { type: string }, example: a }
    put:
      tags: [services]
      operationId: registerInstance
      summary: Register an instance, or renew it
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/services/web/b?ttl=600' -XPUT -d 10.0.0.6:8080
        {"id":"b","address":"10.0.0.6:8080","host":"10.0.0.6","port":8080,"weight":1,…,"key":"/services/web/b"}
      description: |
        Repeat the request before `ttl` is over. It also registers the instance again after an expiry. A renewal changes only the fields that its
        body has, and never the weight, so a drained instance stays drained.
      parameters:
        - name: ttl
          in: query
          description: How long an instance stays without a renewal, as a duration or in seconds. The default is 15 seconds.
          schema: { type: string }
          example: '60'
      requestBody:
        description: The address, or an object with the address and attributes. The media type does not matter.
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
          description: The instance is new.
          headers: &heldHeaders
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: The URL at which PUT renews and DELETE ends. Resolve it against the URL of the request., schema: { type: string } }
          content: *instanceContent
        '409': { $ref: '#/components/responses/InstanceInV3' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    patch:
      tags: [services]
      operationId: updateInstance
      summary: Drain an instance, or change its attributes
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/web/b -XPATCH -d '{"weight":0}'
        {"id":"b","address":"10.0.0.6:8080","host":"10.0.0.6","port":8080,"weight":0,…}
      description: The instance keeps its TTL.
      requestBody:
        required: true
        description: A JSON merge patch. `null` resets a field, or removes a name from `meta`. The media type does not matter.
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
    head: { tags: [services], operationId: headInstance, summary: The headers of one instance, responses: *headResponses }
    delete:
      tags: [services]
      operationId: deregisterInstance
      summary: Remove an instance
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/services/web/b -XDELETE
        {"id":"b",…}
      responses: *instanceWriteResponses

  /v2/locks/{name}:
    parameters:
      - &useName
        name: name
        in: path
        required: true
        description: The name of a lock, an election, a queue or a topic is text of up to 255 bytes. It has no slash, and does not begin with `_`.
        schema: { type: string }
        example: nightly
    post:
      tags: [locks]
      operationId: acquireLock
      summary: Take a lock
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/locks/nightly?ttl=600&wait=true' -d host-a
        {"id":"…","ttl":600,"token":…,"key":"/locks/nightly/…","check":{…},"value":"host-a"}
        $ curl http://127.0.0.1:2379/v2/locks/nightly -d host-b
        {"holders":[{"id":"…",…,"value":"host-a"}],"message":"the lock is held by somebody else"}
      description: Waiters get the lock in the order of their arrival. The body describes the holder. Renew the lock before `ttl` is over.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - name: limit
          in: query
          description: How many may hold the lock at the same time, by default 1.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201': { $ref: '#/components/responses/Acquired' }
        '409':
          description: Others hold the lock, with `wait` still after `timeout`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/LockConflict' } } }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [locks]
      operationId: getLock
      summary: Show who holds a lock and who waits
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/locks/nightly
        {"name":"nightly","holderCount":1,"waiterCount":0,"holders":[{"id":"…",…,"value":"host-a"}],"waiters":[]}
      parameters: &lockParameters
        - name: limit
          in: query
          description: How many holders and how many waiters to show, by default 100.
          schema: { type: integer, minimum: 1, maximum: 10000 }
      responses:
        '200':
          description: The lock. A lock that nobody uses has no holders.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Lock' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [locks], operationId: headLock, summary: The headers of a lock, parameters: *lockParameters, responses: *headResponses }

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
      summary: Show the time that a holder or a waiter has left
      responses: &holderResponses
        '200':
          description: The key exists.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [locks], operationId: headLockHolder, summary: The headers of a holder, responses: *headResponses }
    put:
      tags: [locks]
      operationId: renewLock
      summary: Renew a lock
      description: After 404, stop the work that the lock guards.
      parameters: &renewParameters
        - name: ttl
          in: query
          description: The time from now, as a duration or in seconds. By default it is the `ttl` of the request that took the lock, the lead or the job.
          schema: { type: string }
      responses: &renewResponses
        '200':
          description: The TTL has begun again.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
        '404': { $ref: '#/components/responses/Lost' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [locks]
      operationId: releaseLock
      summary: Release a lock
      description: With the `id` of another holder, this breaks its lock.
      responses: &releaseResponses
        '200':
          description: The next waiter has its turn.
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
        {"locks":[{"name":"nightly","holderCount":1,"waiterCount":0}]}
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
    head: { tags: [locks], operationId: headLocks, summary: The headers of the list of locks, parameters: *namesParameters, responses: *headResponses }

  /v2/elections/{name}:
    parameters: [*useName]
    post:
      tags: [elections]
      operationId: campaign
      summary: Become the leader
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/elections/scheduler?ttl=600&wait=true' -d 10.0.0.5:8080
        {"id":"…","ttl":600,"token":…,"key":"/elections/scheduler/…","check":{…},"value":"10.0.0.5:8080"}
      description: Candidates lead in the order of their arrival. The body is the leader's value, such as its address. Renew the lead before `ttl` is over.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201': { $ref: '#/components/responses/Acquired' }
        '409':
          description: Another candidate leads, with `wait` still after `timeout`.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/ElectionConflict' } } }
        '410': { $ref: '#/components/responses/AlreadyEnded' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [elections]
      operationId: getElection
      summary: Show the leader, or wait for the next
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/elections/scheduler
        {"name":"scheduler","leader":{"id":"…",…,"value":"10.0.0.5:8080"},"candidates":1}
      description: |
        With `wait` the response comes when the leader's token is no longer `token`, or after `timeout`. A request that accepts
        `text/event-stream` and not JSON gets server-sent events: the election as it is now, and again for each new leader.
      parameters: &electionParameters
        - $ref: '#/components/parameters/waitForTurn'
        - name: token
          in: query
          description: With `wait`, the token of the leader that the client knows, or 0 for no leader. By default it is that of the current leader.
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
            Retry-After: { description: The server cannot serve the stream now and sends no event., schema: { type: integer } }
          content:
            application/json: { schema: { $ref: '#/components/schemas/Election' } }
            text/event-stream:
              schema: { type: string }
              example: "id: 00000000000000000012\ndata: {\"name\":\"scheduler\",\"leader\":null,\"candidates\":0}\n\n"
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [elections], operationId: headElection, summary: The headers of an election, parameters: *electionParameters, responses: *headResponses }

  /v2/elections/{name}/{id}:
    parameters: *holderPath
    get: { tags: [elections], operationId: getCandidate, summary: Show the time that a candidate has left, responses: *holderResponses }
    head: { tags: [elections], operationId: headCandidate, summary: The headers of a candidate, responses: *headResponses }
    put:
      tags: [elections]
      operationId: renewLeadership
      summary: Stay the leader
      description: After 404, stop acting as the leader.
      parameters: *renewParameters
      responses: *renewResponses
    delete:
      tags: [elections]
      operationId: resign
      summary: Resign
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
    head: { tags: [elections], operationId: headElections, summary: The headers of the list of elections, parameters: *namesParameters, responses: *headResponses }

  /v2/barriers/{barrier}:
    parameters: # not "name": some clients have one set of arguments, and would send it as the waiter's name too
      - { name: barrier, in: path, required: true, description: 'The name of the barrier, with the rules of `name`.', schema: { type: string }, example: start }
    post:
      tags: [barriers]
      operationId: awaitBarrier
      summary: Wait for the others
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/barriers/start?count=2&name=a&expect=a&expect=b&timeout=0' -XPOST
        {"count":2,"left":[],"message":"1 of 2 are at the barrier","missing":["b"],"present":["a"]}
      description: The barrier opens when `count` requests wait at the same time. It lets those through, and closes again.
      parameters:
        - name: count
          in: query
          required: true
          description: How many must wait at the same time.
          schema: { type: integer, minimum: 1, maximum: 1000 }
          example: 3
        - name: name
          in: query
          description: The name of the waiter. Waiters with the same name count as one.
          schema: { type: string }
        - name: expect
          in: query
          description: Only the waiters with these names count.
          schema: { type: array, items: { type: string } }
        - name: ttl
          in: query
          description: How long a waiter still counts after its member has died, by default 15 seconds.
          schema: { type: string }
        - { name: wait, in: query, description: A barrier waits unless this is false., schema: { type: boolean } }
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: All have arrived.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/BarrierPassed' } } }
        '409':
          description: Too few have arrived within `timeout`. The caller no longer counts.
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
        $ curl http://127.0.0.1:2379/v2/queues/mail/jobs -d 'welcome ada'
        {"id":"…"}
        $ curl 'http://127.0.0.1:2379/v2/queues/mail/jobs?delay=24h' -d 'remind ada'
        {"id":"…"}
      parameters: &addParameters
        - name: delay
          in: query
          description: The job is due only after this time, as a duration or in seconds.
          schema: { type: string }
        - name: maxDepth
          in: query
          description: Add nothing, with status 409, if more than this many jobs would then be ready, claimed or delayed. Requests that other members serve at the same moment are not counted.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - $ref: '#/components/parameters/idempotencyKey'
      requestBody: { $ref: '#/components/requestBodies/PlainValue' }
      responses:
        '201':
          description: The job is in the queue.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: The URL at which GET shows the job and DELETE cancels it., schema: { type: string } }
          content: { application/json: { schema: { $ref: '#/components/schemas/Receipt' } } }
        '409': { $ref: '#/components/responses/Error' }
        '422': { $ref: '#/components/responses/KeyReused' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    get:
      tags: [queues]
      operationId: listJobs
      summary: List the jobs
      description: Ready and claimed jobs come first, then delayed jobs, then failed jobs. A page ends early at 4 MiB of values.
      parameters: &jobsParameters
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/pageAfter'
      responses:
        '200':
          description: A page of jobs.
          headers: *pageHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/JobPage' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headJobs, summary: The headers of the list of jobs, parameters: *jobsParameters, responses: *headResponses }

  /v2/queues/{name}/jobs/{id}:
    parameters:
      - *useName
      - name: id
        in: path
        required: true
        description: Below `jobs`, the `id` of the job.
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
    head: { tags: [queues], operationId: headJob, summary: The headers of a job, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: cancelJob
      summary: Cancel a job in any state
      description: If a worker has the job, its next renewal gets 404.
      parameters:
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The job is gone.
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
        $ curl 'http://127.0.0.1:2379/v2/queues/mail/claims?ttl=600&wait=true' -XPOST
        {"id":"…","ttl":600,"token":…,"key":"/queues/mail/claims/…","check":{…},"queue":"mail","job":"…","try":1,"value":"welcome ada"}
      description: No other worker gets the job while the claim lasts. If the claim expires, the job is handed out again.
      parameters:
        - $ref: '#/components/parameters/holdTTL'
        - name: raw
          in: query
          description: Respond with the job's bytes as the body, and with the claim in headers.
          schema: { type: boolean }
        - &also
          name: also
          in: query
          description: Up to 9 more queues, each in a parameter of its own. A claim takes from the first queue that has a job, and waits on all.
          schema: { type: array, maxItems: 9, items: { type: string } }
        - &maxTries
          name: maxTries
          in: query
          description: A job that is not done after this many claims becomes a dead letter in `failed`. By default it is tried for ever.
          schema: { type: integer, minimum: 1, maximum: 1000000000 }
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '201':
          description: The claim, with the job's value. With `raw`, only the value.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Location: { description: 'The URL at which PUT renews and DELETE ends. Resolve it against the URL of the request.', schema: { type: string } }
            X-Witan-Claim: { description: 'With `raw`, the id of the claim, percent-encoded.', schema: { type: string } }
            X-Witan-Job: { description: 'With `raw`, the id of the job, percent-encoded.', schema: { type: string } }
            X-Witan-Queue: { description: 'With `raw`, the name of the queue, percent-encoded.', schema: { type: string } }
            X-Witan-Tries: { description: 'With `raw`, 1 for the first claim of the job.', schema: { type: integer } }
            X-Witan-Token: { description: 'With `raw`, the fencing token.', schema: { type: integer, format: int64 } }
            X-Witan-TTL: { description: 'With `raw`, the seconds that the claim lasts.', schema: { type: integer, format: int64 } }
          content:
            application/json: { schema: { $ref: '#/components/schemas/Claim' } }
            application/octet-stream: { schema: { type: string, format: binary }, example: welcome ada }
        '204': { description: 'No job is due, with `wait` still after `timeout`.', headers: *indexHeaders }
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
        description: Below `claims`, the `id` of the claim, and not that of its job.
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
    get: { tags: [queues], operationId: getClaim, summary: Show the time that a claim has left, responses: *claimResponses }
    head: { tags: [queues], operationId: headClaim, summary: The headers of a claim, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: finishJob
      summary: Finish a job, give it back, or make it a dead letter
      description: Without `retry` and `fail` the job is done, and leaves the queue. After 404 this request has not changed the job.
      parameters:
        - name: retry
          in: query
          description: The job is not done, and is due again after this time, which may be 0. After the last of `maxTries` it becomes a dead letter.
          schema: { type: string }
        - name: fail
          in: query
          description: Make the job a dead letter at once, for this reason of up to 1,024 bytes.
          schema: { type: string }
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '200':
          description: The claim has ended.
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
      description: All jobs are added, in their order, or none.
      parameters: *addParameters
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/NewJobs' } } } }
      responses:
        '201':
          description: The ids, in the order of the request.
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
      description: The request does not wait for more than one job. All jobs are from one queue, and their values have at most 4 MiB together, unless there is only one. With `maxTries` above 1, a job's last attempt is never part of a batch.
      parameters:
        - name: count
          in: query
          description: The most jobs to claim.
          schema: { type: integer, minimum: 1, maximum: 100, default: 10 }
        - *also
        - *maxTries
        - $ref: '#/components/parameters/holdTTL'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/idempotencyKey'
      responses:
        '201':
          description: The claims, oldest job first.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Claims' } } }
        '204': { description: 'No job is due, with `wait` still after `timeout`.', headers: *indexHeaders }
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
          description: All claims that are not in `lost` are renewed.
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
          description: The jobs of all claims that are not in `lost` are done.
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
      summary: Count the jobs of a queue
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/queues/mail
        {"name":"mail","ready":0,"claimed":1,"delayed":1,"failed":0}
      parameters: &countParameters
        - $ref: '#/components/parameters/maxCount'
      responses:
        '200':
          description: The counts. A queue that was never used is empty.
          headers: *indexHeaders
          content: { application/json: { schema: { $ref: '#/components/schemas/Queue' } } }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [queues], operationId: headQueue, summary: The headers of a queue, parameters: *countParameters, responses: *headResponses }
    delete:
      tags: [queues]
      operationId: purgeQueue
      summary: Remove all jobs of a queue
      parameters:
        - name: all
          in: query
          required: true
          description: "`true` confirms that jobs in every state are removed."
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
    head: { tags: [queues], operationId: headFailedJobs, summary: The headers of the list of failed jobs, parameters: *failedParameters, responses: *headResponses }

  /v2/queues/{name}/failed/{id}/retry:
    parameters: &failedPath
      - *useName
      - name: id
        in: path
        required: true
        description: Below `failed`, the `id` of the job.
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
          description: The job is ready, in its old place and with all its tries.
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
      summary: Drop a failed job
      responses:
        '200':
          description: The job is gone.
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
    head: { tags: [queues], operationId: headQueues, summary: The headers of the list of queues, parameters: *countedNamesParameters, responses: *headResponses }

  /v2/topics/{name}/messages:
    parameters: [*useName]
    post:
      tags: [topics]
      operationId: publishMessage
      summary: Publish a message
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/topics/deploys/messages -H 'Idempotency-Key: deploy-42' -d 'web 1.4'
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
          description: The message is in the topic.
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
        $ curl http://127.0.0.1:2379/v2/topics/deploys/messages
        {"messages":[{"id":"…","value":"web 1.4"}],"missed":0,"position":"…"}
      description: |
        Reading moves no position. Pass the `position` of the response as the next `after`, or save it in a subscriber.
        A request that accepts `text/event-stream` and not JSON gets server-sent events: each message, and an event `missed` where messages are gone.
      parameters: &messagesParameters
        - name: after
          in: query
          description: A `position`, the `id` of a message, or `now`. Without it and `subscriber`, reading begins at the oldest message.
          schema: { type: string }
        - name: subscriber
          in: query
          description: Begin after this subscriber's position. The status is 404 if it does not exist.
          schema: { type: string }
        - $ref: '#/components/parameters/pageLimit'
        - $ref: '#/components/parameters/waitForTurn'
        - $ref: '#/components/parameters/waitTimeout'
        - $ref: '#/components/parameters/resumeIndex'
        - $ref: '#/components/parameters/resumeID'
      responses:
        '200':
          description: The messages in order. After `timeout` there are none.
          headers: *streamHeaders
          content:
            application/json: { schema: { $ref: '#/components/schemas/MessagePage' } }
            text/event-stream:
              schema: { type: string }
              example: "id: 00000000000000000012\ndata: {\"id\":\"00000000000000000012\",\"value\":\"web 1.4\"}\n\n"
        '404': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/Error' }
    head: { tags: [topics], operationId: headMessages, summary: The headers of a page of messages, parameters: *messagesParameters, responses: *headResponses }

  /v2/topics/{name}/subscribers/{subscriber}:
    parameters:
      - *useName
      - name: subscriber
        in: path
        required: true
        description: The name of the subscriber, with the rules of `name`.
        schema: { type: string }
        example: audit
    put:
      tags: [topics]
      operationId: setSubscriber
      summary: Create a subscriber, or move its position forward
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/topics/deploys/subscribers/audit?position=0' -XPUT
        {"name":"audit","position":"…"}
      description: A position never moves back.
      parameters:
        - name: position
          in: query
          description: The `id` of the last message that the subscriber has handled, or the `position` of a page. Without it a new subscriber begins with the next message, and with 0 at the oldest.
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
    head: { tags: [topics], operationId: headSubscriber, summary: The headers of a subscriber, parameters: *countParameters, responses: *headResponses }
    delete:
      tags: [topics]
      operationId: deleteSubscriber
      summary: Delete a subscriber
      responses:
        '200':
          description: The subscriber is gone.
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
        $ curl http://127.0.0.1:2379/v2/topics/deploys
        {"name":"deploys","messageCount":1,"subscriberCount":1,"lag":1,"subscribers":[{"name":"audit","position":"…","lag":1}]}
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
    head: { tags: [topics], operationId: headTopic, summary: The headers of a topic, parameters: *topicParameters, responses: *headResponses }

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
    head: { tags: [topics], operationId: headTopics, summary: The headers of the list of topics, parameters: *countedNamesParameters, responses: *headResponses }

  /v2/batch:
    post:
      tags: [keys]
      operationId: batch
      summary: Apply several operations atomically
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/batch -H 'Content-Type: application/json' -d '{"ops":[{"op":"check","key":"/app/color","prevValue":"green"},{"op":"set","key":"/app/size","value":"2"}]}'
        {"action":"batch","index":10,"events":[{"action":"set","node":{"key":"/app/size","value":"2","modifiedIndex":10,"createdIndex":10}}]}
        $ curl http://127.0.0.1:2379/v2/batch -H 'Content-Type: application/json' -d '{"ops":[{"op":"set","key":"/app/size","value":"3"},{"op":"delete","key":"/app/nope"}]}'
        {"errorCode":100,"message":"Key not found","cause":"/app/nope","index":10,"op":1}
      description: |
        The operations are applied in order, each seeing those before it, and no other write comes between them. If one fails,
        nothing is applied, and the response is its error with its position in `op`. The body may be as long as `--max-batch-bytes`.
        With several key groups all keys must be in one group; keys below one top-level directory always are. Not in etcd.
      parameters:
        - $ref: '#/components/parameters/writeEncoding'
        - $ref: '#/components/parameters/seen'
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/BatchRequest' }
            example: { ops: [{ op: check, key: /cfg/owner, prevExist: false }, { op: set, key: /cfg/owner, value: me }, { op: set, key: /cfg/a, value: '1' }] }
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
        $ curl 'http://127.0.0.1:2379/v2/history/app/color?limit=1'
        {"index":10,"events":[{"action":"compareAndSwap","node":{"key":"/app/color","value":"green","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/app/color","value":"blue","modifiedIndex":4,"createdIndex":4},"time":"…"}]}
      description: |
        The events that a watch of the key has seen, as far as `--event-history` or `--keep-versions` keeps them: also the removal of a directory above it, but no
        refresh of its TTL. A page may be short or empty; follow `Link` until there is none. Not in etcd.
      parameters: &historyParameters
        - name: after
          in: query
          description: In the history, continue with the events that are older than this index.
          schema: { type: integer, format: int64, minimum: 0 }
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
        - $ref: '#/components/parameters/minIndex'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/seen'
      responses:
        '200':
          description: The changes; none for a key that is not in the history.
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
              example: { index: 5, events: [{ action: set, node: { key: /cfg/a, value: '1', modifiedIndex: 5, createdIndex: 5 }, time: '2016-01-01T00:00:00.5Z' }] }
        '400': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Error' }
        '500': { $ref: '#/components/responses/Error' }
        '503': { $ref: '#/components/responses/Unavailable' }
        '504': { $ref: '#/components/responses/Error' }
        default: { $ref: '#/components/responses/OtherError' }
    head:
      tags: [keys]
      operationId: headHistory
      summary: The headers that a GET would have
      parameters: *historyParameters
      responses: *headResponses

  /v2/changes/{key}:
    parameters:
      - $ref: '#/components/parameters/key'
    get:
      tags: [keys]
      operationId: getChanges
      summary: List the changes at and below a key, newest first
      x-curl: |
        $ curl 'http://127.0.0.1:2379/v2/changes/app/color?limit=1&values=true'
        {"changes":[{"index":5,"firstIndex":5,"time":"…","keys":[{"key":"/app/color","action":"change","old":{"value":"blue"},"new":{"value":"green"}}]}],"next":5,"since":0}
      description: |
        A batch is one change. The directory need not exist any more. Expiring keys and writes of an equal value are left out.
        A page may be short or empty; follow `Link` until there is none. An unknown or repeated parameter is error 209. Not in etcd.
      parameters: &changesParameters
        - name: after
          in: query
          description: Continue with the changes that are older than this index.
          schema: { type: integer, format: int64, minimum: 1 }
        - name: index
          in: query
          description: Only the change whose indexes include this index.
          schema: { type: integer, format: int64, minimum: 1 }
        - name: limit
          in: query
          description: The most changes in a page.
          schema: { type: integer, minimum: 1, maximum: 10000, default: 100 }
        - name: values
          in: query
          description: Show the old and the new values.
          schema: { type: boolean }
        - name: all
          in: query
          description: List all changes of the keys that have changed more than 50 times in a day, and not only the newest five.
          schema: { type: boolean }
        - $ref: '#/components/parameters/valueEncoding'
        - $ref: '#/components/parameters/quorum'
      responses:
        '200':
          description: One page.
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
      summary: The headers that a GET would have
      parameters: *changesParameters
      responses: *headResponses

  /v2/forget/{key}:
    parameters:
      - $ref: '#/components/parameters/key'
    post:
      tags: [keys]
      operationId: forget
      summary: End the earlier values of a key on all members
      x-curl: |
        $ curl -X POST http://127.0.0.1:2379/v2/forget/app/color
        {"index":…,"known":true}
      description: |
        The key need not exist any more, and its present value stays. The event history of its group is dropped, so a watcher that is behind gets error 401.
        Other keys keep their lasting versions. It needs root and cluster version 5. Not in etcd.

        The request may be repeated. But the dropped history may have been the last trace of a deleted or expired key, which then needs `force`.
      parameters:
        - name: recursive
          in: query
          description: Also all keys below it. Without this, a directory is error 102, even if it has been deleted.
          schema: { type: boolean }
        - name: force
          in: query
          description: Without this, a key that this member does not know, now or earlier, is error 100. The past of another member may reach further.
          schema: { type: boolean }
      responses:
        '200':
          description: This member has forgotten the values. Each other member does so when it applies the log.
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
                  index: { type: integer, format: int64, description: The values that were replaced up to this index are gone. }
                  known: { type: boolean, description: "False if only `force` let the request pass." }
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
          description: All members, sorted by id. One that has not started yet has no name.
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
      summary: The headers of the list
      responses: &plainHead
        default: { $ref: '#/components/responses/Headers' }
    post:
      tags: [members]
      operationId: addMember
      summary: Add a member, before it is started
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/members -H 'Content-Type: application/json' -d '{"peerURLs":["http://127.0.0.1:2380"]}'
        {"message":"membership: peerURL exists"}
      requestBody: { $ref: '#/components/requestBodies/PeerURLs' }
      responses:
        '201':
          description: The member, without a name until it starts.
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
        description: The id of a member, in hexadecimal.
        schema: { type: string }
        example: 5282b16e923af92f
    put:
      tags: [members]
      operationId: updateMember
      summary: Change the peer URLs of a member
      requestBody: { $ref: '#/components/requestBodies/PeerURLs' }
      responses: &memberResponses
        '204':
          description: The change is applied in all groups.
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
      description: The member shuts down. Its id is never used again.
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
          description: The leader; with several key groups, that of the first.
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
      summary: The headers of the leader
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
      summary: The headers that a GET would have
      responses: *plainHead

  /v2/stats/store:
    get:
      tags: [operations]
      operationId: getStoreStats
      summary: Successes and failures of each operation on this member since it started
      responses:
        '200':
          description: The counts.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/StoreStats' }
    head:
      tags: [operations]
      operationId: headStoreStats
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/stats/self:
    get:
      tags: [operations]
      operationId: getSelfStats
      summary: This member's identity, state and leader
      responses:
        '200':
          description: The member. The counters cover the append messages of all groups.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/SelfStats' }
    head:
      tags: [operations]
      operationId: headSelfStats
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/stats/leader:
    get:
      tags: [operations]
      operationId: getLeaderStats
      summary: The leader's statistics of its followers
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/stats/leader
        {"leader":"…","followers":{}}
      responses:
        '200':
          description: The followers by their ids. Latencies are in milliseconds.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/LeaderStats' }
        '403': *message
        default: *message
    head:
      tags: [operations]
      operationId: headLeaderStats
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/stats/groups:
    get:
      tags: [operations]
      operationId: getGroupStats
      summary: This member's replica of each raft group
      description: Not in etcd. Replicas of a group that have applied the same `raftIndex` have the same `hash`.
      responses:
        '200':
          description: The groups.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/GroupStats' }
    head:
      tags: [operations]
      operationId: headGroupStats
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/cluster:
    get:
      tags: [operations]
      operationId: getCluster
      summary: The state of all members, and what looks wrong
      description: >-
        Not in etcd. The member asks the others on their peer ports. It answers within about two seconds, also without a quorum, and
        callers share one report for a second. It needs no credentials. They only decide which entries below `/services` the findings name.
        Those findings can be 30 seconds old.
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
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/usage:
    get:
      tags: [operations]
      operationId: getUsage
      summary: Keys, bytes and changes of v2 by prefix
      description: >-
        Not in etcd. It counts the keys that the caller may read, hidden keys too, in this member's copy. It reads all keys below the prefix
        and the whole history, so do not poll it. A member runs one such scan at a time, and further requests wait.
      parameters: &usageParameters
        - { name: prefix, in: query, description: 'In v2 a directory or a key, in v3 the first bytes of the keys. The default is all keys.', schema: { type: string } }
        - { name: depth, in: query, description: How many levels below the prefix the children are., schema: { type: integer, minimum: 1, maximum: 100, default: 1 } }
        - { name: separator, in: query, description: The text that ends a level., schema: { type: string, default: / } }
        - { name: sort, in: query, description: 'What makes a child large: its bytes, keys or changes.', schema: { type: string, enum: [bytes, keys, changes], default: bytes } }
        - { name: limit, in: query, description: How many of the largest children are listed., schema: { type: integer, minimum: 1, maximum: 1000, default: 20 } }
      responses:
        '200': &usageReport
          description: The sums.
          content: { application/json: { schema: { $ref: '#/components/schemas/Usage' } } }
        default: { $ref: '#/components/responses/Error' }
    head:
      tags: [operations]
      operationId: headUsage
      summary: The headers that a GET would have
      responses: *plainHead
  /v3/usage:
    get:
      tags: [operations]
      operationId: getV3Usage
      summary: Keys, bytes and changes of v3 by prefix
      description: Not in etcd. It is `/v2/usage` for the keys and users of v3.
      parameters: *usageParameters
      responses:
        '200': *usageReport
        default: { $ref: '#/components/responses/V3Error' }
    head:
      tags: [operations]
      operationId: headV3Usage
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/traffic:
    get:
      tags: [operations]
      operationId: getTraffic
      summary: Sample the requests and watches of all members
      description: >-
        Not in etcd. It covers both APIs, over HTTP and gRPC, and responds when the duration is over. The member asks the others on their peer ports.
        With auth it needs the role root. A member takes up to eight samples at a time.
      parameters:
        - { name: duration, in: query, description: From `100ms` to `1m`., schema: { type: string, default: 5s } }
        - { name: sort, in: query, description: 'What makes a row heavy: its requests, bytes, time or watches, or its largest `share` of any of them.', schema: { type: string, enum: [share, requests, bytes, time, watches], default: share } }
        - { name: limit, in: query, description: Rows are merged until there are at most so many., schema: { type: integer, minimum: 1, maximum: 400, default: 20 } }
      responses:
        '200':
          description: The sample.
          content: { application/json: { schema: { $ref: '#/components/schemas/Traffic' } } }
        '401': { $ref: '#/components/responses/NotRoot' }
        default: *message
    head:
      tags: [operations]
      operationId: headTraffic
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/auth/enable:
    get:
      tags: [auth]
      operationId: getAuthEnabled
      summary: Whether auth is enabled
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/enable
        {"enabled":false}
      responses:
        '200':
          description: The state. It needs no credentials.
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
      summary: The headers that a GET would have
      responses: *plainHead
    put:
      tags: [auth]
      operationId: enableAuth
      summary: Enable auth
      description: >-
        The user `root` must exist. A missing role `guest` is created as `--auth-guest` says: by default it may read and write everything.
        While the auth of v3 guards or refuses v2's keys, the caller must be root of v3, and the role is created empty.
        Where these routes act on v3's users, auth is enabled already, and the response is 200.
        409 means that there is no root user, that an existing role `guest` would open all those keys, that auth was enabled already, or that it is enabled now but a member has not confirmed it.
      responses: &authSwitched
        '200': &authDone
          description: Done, on every member.
          headers: *authHeaders
        '401': &notRoot { $ref: '#/components/responses/NotRoot' }
        '409': *message
        default: *message
    delete:
      tags: [auth]
      operationId: disableAuth
      summary: Disable auth
      description: Users and roles are kept. Credentials are ignored from then on.
      responses: *authSwitched
  /v2/auth/unified:
    get:
      tags: [auth]
      operationId: getUnified
      summary: Whether the cluster is unified, and what depends on it
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/unified
        {"unified":true,"authEnabled":[],"users":[],"roles":[],"serviceKeys":[],"serviceKeyCount":0}
      description: >-
        Not in etcd. In a unified cluster with auth in one API, the users and roles of that API guard the keys of the other too, and v3 keys below `/services/` are services.
        All fields but `unified` are the same whether the setting is on or off, so they show what a change would give or take.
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
      summary: The headers that a GET would have
      responses: *plainHead
    put:
      tags: [auth]
      operationId: unify
      summary: Unify the cluster
      description: 409 means that the cluster does not have version 3 yet.
      responses: *authSwitched
    delete:
      tags: [auth]
      operationId: separate
      summary: Turn the setting off
      description: While only one API has auth enabled, the keys of the other are then refused, and their watches end.
      responses: *authSwitched
  /v2/auth/whoami:
    get:
      tags: [auth]
      operationId: whoami
      summary: Show the caller and its permissions
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/whoami
        {"enabled":false,"user":"","method":"none","roles":[],"permissions":{"kv":{"read":["/*"],"write":["/*"]}}}
      description: Not in etcd.
      responses:
        '200':
          description: The caller.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Caller' }
              example: { enabled: true, user: alice, method: password, roles: [app], permissions: &appPermissions { kv: { read: [/app/*], write: [/app/*] } } }
        '401': *notRoot
        default: *message
    head:
      tags: [auth]
      operationId: headWhoami
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/auth/users:
    get:
      tags: [auth]
      operationId: listUsers
      summary: List the users
      responses:
        '200':
          description: The users by name, null if there are none. Roles that do not exist are left out.
          headers: *authHeaders
          content:
            application/json:
              schema:
                type: object
                properties:
                  users: { type: array, nullable: true, items: { $ref: '#/components/schemas/User' } }
              example: { users: [&alice { user: alice, roles: [&appRole { role: app, permissions: *appPermissions }] }] }
        '401': *notRoot
        default: *message
    head:
      tags: [auth]
      operationId: headUsers
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/auth/users/{name}:
    parameters:
      - { name: name, in: path, required: true, description: The name of the user or role., schema: { type: string }, example: alice }
    get:
      tags: [auth]
      operationId: getUser
      summary: Show a user
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/users/ada
        {"user":"ada"}
      description: As in etcd, the status is also 404 if one of the user's roles does not exist.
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
      summary: The headers of a user
      responses: *plainHead
    put:
      tags: [auth]
      operationId: putUser
      summary: Create a user, or change its password or roles
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/users/ada -XPUT -H 'Content-Type: application/json' -d '{"user":"ada","password":"secret"}'
        {"user":"ada","roles":null}
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/UserChange' }
            examples:
              create:
                value: { user: alice, password: correct horse, roles: [app] }
              grant:
                value: { user: alice, grant: [reports] }
      responses:
        '200':
          description: The user was changed, or created with roles.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/UserRoles' }
              example: { user: alice, roles: [app] }
        '201':
          description: The user was created without roles.
          headers: *authHeaders
          content:
            application/json:
              schema: { $ref: '#/components/schemas/UserRoles' }
              example: { user: alice, roles: null }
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
          description: The roles by name. `root` is always among them.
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
      summary: The headers that a GET would have
      responses: *plainHead
  /v2/auth/roles/{name}:
    parameters:
      - { name: name, in: path, required: true, description: The name of the user or role., schema: { type: string }, example: app }
    get:
      tags: [auth]
      operationId: getRole
      summary: Show a role
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/roles/app
        {"role":"app","permissions":{"kv":{"read":["/app/*"],"write":[]}}}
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
      summary: The headers of a role
      responses: *plainHead
    put:
      tags: [auth]
      operationId: putRole
      summary: Create a role, or grant and revoke permissions
      x-curl: |
        $ curl http://127.0.0.1:2379/v2/auth/roles/app -XPUT -H 'Content-Type: application/json' -d '{"role":"app","permissions":{"kv":{"read":["/app/*"],"write":[]}}}'
        {"role":"app","permissions":{"kv":{"read":["/app/*"],"write":[]}}}
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/RoleChange' }
            examples:
              create:
                value: *appRole
              revoke:
                value: { role: app, revoke: { kv: { write: [/app/*] } } }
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
        Not in etcd. `witan restore --from FILE` creates a cluster from it. If the connection breaks, the backup is incomplete.

        A member without a quorum responds with 503. With `?stale=true` it gives its own copy instead, which may lack acknowledged writes, and sets `X-Witan-No-Quorum: true`.
      responses:
        '200':
          description: The backup, compressed with zstd.
          headers:
            X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
            X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
            Content-Disposition:
              description: A name for the file.
              schema: { type: string }
            X-Witan-No-Quorum:
              description: Only with the copy of a member that has no quorum. It is `true`.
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
      summary: The headers of a backup
      responses: *plainHead

  /:
    get:
      tags: [documentation]
      operationId: getIndex
      summary: The main paths
      x-curl: |
        $ curl http://127.0.0.1:2379/
        {"name":"witan","api":"etcd v2","console":"/ui/","docs":"/docs/","openapi":"/openapi.yaml","keys":"/v2/keys","v3Keys":"/v3/keys","members":"/v2/members","health":"/health","version":"/version"}
      description: A browser (a client that accepts `text/html`) is redirected to `/ui/`, or with `--console=false` to `/docs/`.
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
      summary: The headers that a GET would have
      responses: *plainHead
  /ui:
    get:
      tags: [documentation]
      operationId: getConsoleRedirect
      summary: A redirect to /ui/
      responses:
        '302': *toPage
        '404': &noConsole
          description: There is no such file, or the server runs with `--console=false`.
    head:
      tags: [documentation]
      operationId: headConsoleRedirect
      summary: The headers that a GET would have
      responses: *plainHead
  /ui/:
    get:
      tags: [documentation]
      operationId: getConsole
      summary: The web console
      description: The page calls only this API, and loads nothing from other servers. A gateway serves its own copy.
      responses:
        '200':
          description: The page.
          headers: &fileHeaders
            ETag: { description: A hash of the file., schema: { type: string } }
          content:
            text/html: { schema: { type: string } }
        '304': &sameFile
          description: The file has the `ETag` of `If-None-Match`.
          headers: *fileHeaders
        '404': *noConsole
    head:
      tags: [documentation]
      operationId: headConsole
      summary: The headers that a GET would have
      responses: *plainHead
  /ui/{file}:
    parameters:
      - { name: file, in: path, required: true, description: A path that the console refers to., schema: { type: string }, example: favicon.svg }
    get:
      tags: [documentation]
      operationId: getConsoleFile
      summary: A script, style sheet or image of the console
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
      summary: The headers that a GET would have
      responses: *plainHead
  /docs:
    get:
      tags: [documentation]
      operationId: getDocsRedirect
      summary: A redirect to /docs/
      responses:
        '302': *toPage
    head:
      tags: [documentation]
      operationId: headDocsRedirect
      summary: The headers that a GET would have
      responses: *plainHead
  /docs/:
    get:
      tags: [documentation]
      operationId: getDocs
      summary: This document as a page on which requests can be tried
      description: The page loads nothing from other servers.
      responses:
        '200':
          description: The page.
          content:
            text/html: { schema: { type: string } }
    head:
      tags: [documentation]
      operationId: headDocs
      summary: The headers that a GET would have
      responses: *plainHead
  /docs/{file}:
    parameters:
      - { name: file, in: path, required: true, description: A name that the page refers to., schema: { type: string }, example: start.js }
    get:
      tags: [documentation]
      operationId: getDocsFile
      summary: A script or style sheet of that page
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
      summary: The headers that a GET would have
      responses: *plainHead
  /openapi.yaml:
    get:
      tags: [documentation]
      operationId: getDocument
      summary: This document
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
      summary: The headers that a GET would have
      responses: *plainHead
  /openapi.json:
    get:
      tags: [documentation]
      operationId: getDocumentJSON
      summary: This document in JSON
      responses:
        '200':
          description: The same, for tools that read no YAML.
          content:
            application/json:
              schema: { type: object }
    head:
      tags: [documentation]
      operationId: headDocumentJSON
      summary: The headers that a GET would have
      responses: *plainHead

  /v3/keys/{key}:
    summary: A key of the flat key space
    parameters:
      - name: key
        in: path
        required: true
        description: The key or the prefix byte for byte; a first slash is part of it.
        schema: { type: string }
        example: message
    put:
      tags: [flat keys]
      operationId: putFlatKey
      summary: Set a key to the body
      x-curl: |
        $ curl -X PUT http://127.0.0.1:2379/v3/keys/app/color -d blue
        {"key":"app/color","createRevision":2,"modRevision":2,"version":1}
        $ curl -X PUT http://127.0.0.1:2379/v3/keys/app/color -d green -H 'If-Match: "2"'
        {"key":"app/color","createRevision":2,"modRevision":3,"version":2}
      description: The body is the value, whatever its media type. Without `ttl` or `lease` the key no longer expires.
      parameters: &flatPutParameters
        - name: ttl
          in: query
          description: Put the key on a new lease of so many seconds, or of a duration such as `1m30s`.
          schema: { type: string }
        - name: lease
          in: query
          description: Put the key on the lease that has this id, in decimal.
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
        $ curl http://127.0.0.1:2379/v3/keys/app/color
        green
        $ curl 'http://127.0.0.1:2379/v3/keys/app/?prefix=true'
        {"revision":3,"kvs":[{"key":"app/color","value":"green","createRevision":2,"modRevision":3,"version":2}]}
        $ curl 'http://127.0.0.1:2379/v3/keys/app/?prefix=true&wait=true&revision=3'
        {"revision":3,"events":[{"type":"put","key":"app/color","value":"green","createRevision":2,"modRevision":3,"version":2}]}
      description: |
        The response is the value and nothing else. With `prefix` it is a page of keys in byte order; follow `Link` until there is none.
        All pages show one revision.

        With `wait` the response has the next changes, and never a part of a revision. Follow `Link` to miss and repeat nothing.
        With `Accept: text/event-stream` they come as server-sent events named `put` and `delete`. A revision that is no longer in
        the history is status 410, or the event `compacted`.
      parameters: &flatReadParameters
        - $ref: '#/components/parameters/flatPrefix'
        - name: revision
          in: query
          description: Read the keys as they were at this revision. With `wait`, the first revision to report.
          schema: { type: integer, format: int64, minimum: 1 }
        - $ref: '#/components/parameters/atTime'
        - name: serializable
          in: query
          description: Read this member's copy, which needs no quorum and may be behind.
          schema: { type: boolean }
        - name: limit
          in: query
          description: The most keys and prefixes in a page (1,000); it also ends after 4 MiB.
          schema: { type: integer, minimum: 1, maximum: 10000 }
        - name: after
          in: query
          description: The page begins after this key or sub-prefix.
          schema: { type: string }
        - name: keysOnly
          in: query
          description: Leave out the values of a page or of events.
          schema: { type: boolean }
        - name: delimiter
          in: query
          description: Keys with this text after the prefix are not listed; `prefixes` has their distinct beginnings, up to and with it.
          schema: { type: string, minLength: 1 }
        - name: leases
          in: query
          description: Each key of a page that has a lease shows `lease` and `ttl`, also with `keysOnly`.
          schema: { type: boolean }
        - name: q
          in: query
          description: The page has only keys in which this text is found. It can be empty and still have a next one.
          schema: { type: string, minLength: 1, maxLength: 1024 }
        - name: in
          in: query
          description: Where to search.
          schema: { type: string, enum: [key, value, both], default: both }
        - name: match
          in: query
          description: With `glob` the whole key must match; `*` is any text, also with slashes, and `?` one character.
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
          description: Wait for changes of the key or the prefix.
          schema: { type: boolean }
        - name: timeout
          in: query
          description: End a wait after this time, with status 204.
          schema: { type: string }
        - name: heartbeat
          in: query
          description: The time after which idle server-sent events get a new id (15 s).
          schema: { type: string }
        - name: maxStale
          in: query
          description: With `wait`, respond with 503, or end the stream, once no quorum has confirmed the member's copy for this time, such as `15s`.
          schema: { type: string }
        - name: Last-Event-ID
          in: header
          description: With server-sent events, resume after this revision. It takes precedence over `revision`.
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
    head: { tags: [flat keys], operationId: headFlatKey, summary: The headers alone, parameters: *flatReadParameters, responses: *plainHead }
    delete:
      tags: [flat keys]
      operationId: deleteFlatKey
      summary: Delete a key, or all keys that have a prefix
      x-curl: |
        $ curl -X DELETE 'http://127.0.0.1:2379/v3/keys/app/?prefix=true'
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
    summary: The empty prefix, or a key in the query
    parameters:
      - name: key
        in: query
        description: The key or the prefix, in place of the path below `/v3/keys`, which a proxy may rewrite.
        schema: { type: string }
        example: message
    put:
      tags: [flat keys]
      operationId: putFlatKeyByQuery
      summary: Set the key that the query names
      description: It needs `key`.
      parameters: *flatPutParameters
      requestBody: *flatPutBody
      responses: *flatPutResponses
    get:
      tags: [flat keys]
      operationId: getFlatKeys
      summary: List all keys, or wait for any change
      description: It needs `prefix=true`, or `key` to read what that names.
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
    head: { tags: [flat keys], operationId: headFlatKeys, summary: The headers alone, parameters: *flatReadParameters, responses: *plainHead }
    delete:
      tags: [flat keys]
      operationId: deleteFlatKeys
      summary: Delete all keys
      description: With `key` it deletes only that key or prefix.
      parameters:
        - $ref: '#/components/parameters/flatPrefix'
        - name: all
          in: query
          description: Confirms a DELETE of the empty prefix, which an unset shell variable would otherwise cause.
          schema: { type: boolean }
      responses: *flatDeleteResponses

  /v3/kv/range:
    post:
      tags: [v3]
      operationId: v3Range
      summary: Read a key or a range of keys
      x-grpc: /etcdserverpb.KV/Range
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3RangeRequest' }, example: { key: Zm9v } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3RangeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/put:
    post:
      tags: [v3]
      operationId: v3Put
      summary: Set a key
      x-grpc: /etcdserverpb.KV/Put
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3PutRequest' }, example: { key: Zm9v, value: YmFy } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3PutResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/deleterange:
    post:
      tags: [v3]
      operationId: v3DeleteRange
      summary: Delete a key or a range of keys
      x-grpc: /etcdserverpb.KV/DeleteRange
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3DeleteRangeRequest' }, example: { key: Zm9v } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3DeleteRangeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/txn:
    post:
      tags: [v3]
      operationId: v3Txn
      summary: Compare, then read and write, as one revision
      x-grpc: /etcdserverpb.KV/Txn
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3TxnRequest' }, example: { compare: [{ key: Zm9v, target: VALUE, value: YmFy }], success: [{ request_put: { key: Zm9v, value: YmF6 } }] } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3TxnResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/compaction:
    post:
      tags: [v3]
      operationId: v3Compact
      summary: Drop the history before a revision
      x-grpc: /etcdserverpb.KV/Compact
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3CompactionRequest' }, example: { revision: '1' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3CompactionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/watch:
    post:
      tags: [v3]
      operationId: v3Watch
      summary: Follow changes of keys
      x-grpc: /etcdserverpb.Watch/Watch
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3WatchRequest' }, example: { create_request: { key: Zm9v } } } } }
      responses:
        '200': { description: A line for each response., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3WatchResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/lease/grant:
    post:
      tags: [v3]
      operationId: v3LeaseGrant
      summary: Make a lease
      x-grpc: /etcdserverpb.Lease/LeaseGrant
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseGrantRequest' }, example: { TTL: '60' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseGrantResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lease/revoke:
    post:
      tags: [v3]
      operationId: v3LeaseRevoke
      summary: End a lease and delete its keys
      x-grpc: /etcdserverpb.Lease/LeaseRevoke
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeRequest' }, example: { ID: '1' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/lease/revoke:
    post:
      tags: [v3]
      operationId: v3KVLeaseRevoke
      summary: End a lease and delete its keys
      x-grpc: /etcdserverpb.Lease/LeaseRevoke
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeRequest' }, example: { ID: '1' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseRevokeResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lease/keepalive:
    post:
      tags: [v3]
      operationId: v3LeaseKeepAlive
      summary: Renew leases
      x-grpc: /etcdserverpb.Lease/LeaseKeepAlive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseKeepAliveRequest' }, example: { ID: '1' } } } }
      responses:
        '200': { description: A line for each response., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3LeaseKeepAliveResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/lease/timetolive:
    post:
      tags: [v3]
      operationId: v3LeaseTimeToLive
      summary: Show the time and the keys of a lease
      x-grpc: /etcdserverpb.Lease/LeaseTimeToLive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveRequest' }, example: { ID: '1' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/kv/lease/timetolive:
    post:
      tags: [v3]
      operationId: v3KVLeaseTimeToLive
      summary: Show the time and the keys of a lease
      x-grpc: /etcdserverpb.Lease/LeaseTimeToLive
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaseTimeToLiveRequest' }, example: { ID: '1' } } } }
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
      summary: Wait for a lock, and take it
      x-grpc: /v3lockpb.Lock/Lock
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LockRequest' }, example: { name: am9i } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LockResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/lock/unlock:
    post:
      tags: [v3]
      operationId: v3Unlock
      summary: Release a lock
      x-grpc: /v3lockpb.Lock/Unlock
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3UnlockRequest' }, example: { key: am9iLzE= } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3UnlockResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/campaign:
    post:
      tags: [v3]
      operationId: v3Campaign
      summary: Wait until the caller leads an election
      x-grpc: /v3electionpb.Election/Campaign
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3CampaignRequest' }, example: { name: bWFpbg==, value: aG9zdC1h } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3CampaignResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/proclaim:
    post:
      tags: [v3]
      operationId: v3Proclaim
      summary: Change the value of the leader
      x-grpc: /v3electionpb.Election/Proclaim
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3ProclaimRequest' }, example: { leader: { name: bWFpbg==, key: bWFpbi8x, rev: '2', lease: '1' }, value: aG9zdC1i } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3ProclaimResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/leader:
    post:
      tags: [v3]
      operationId: v3Leader
      summary: Show the leader of an election
      x-grpc: /v3electionpb.Election/Leader
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderRequest' }, example: { name: bWFpbg== } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/election/observe:
    post:
      tags: [v3]
      operationId: v3Observe
      summary: Follow the leaders of an election
      x-grpc: /v3electionpb.Election/Observe
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3LeaderRequest' }, example: { name: bWFpbg== } } } }
      responses:
        '200': { description: A line for each response., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3LeaderResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/election/resign:
    post:
      tags: [v3]
      operationId: v3Resign
      summary: Give up the lead
      x-grpc: /v3electionpb.Election/Resign
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3ResignRequest' }, example: { leader: { name: bWFpbg==, key: bWFpbi8x, rev: '2', lease: '1' } } } } }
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
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MemberAddRequest' }, example: { peerURLs: ['http://10.0.0.5:2380'], isLearner: true } } } }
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
      summary: Give a learner a vote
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
      summary: Describe this member's replica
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
      summary: Give unused disk space back now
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
      description: The blobs of all lines, decoded and joined, are a file for `witan restore`. `remaining_bytes` is a lower bound, and is missing only in the last line.
      x-grpc: /etcdserverpb.Maintenance/Snapshot
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3SnapshotRequest' } } } }
      responses:
        '200': { description: A line for each response., content: { application/json: { schema: { type: object, properties: { result: { $ref: '#/components/schemas/V3SnapshotResponse' }, error: { $ref: '#/components/schemas/V3StreamError' } } } } } }
        default: { $ref: '#/components/responses/V3StreamRefused' }
  /v3/maintenance/transfer-leadership:
    post:
      tags: [v3]
      operationId: v3MoveLeader
      summary: Make another member the leader
      x-grpc: /etcdserverpb.Maintenance/MoveLeader
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3MoveLeaderRequest' }, example: { targetID: '5945509546540333359' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3MoveLeaderResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/whoami:
    get:
      tags: [v3]
      operationId: v3Whoami
      summary: Show the caller of the v3 API and its permissions
      x-curl: |
        $ curl http://127.0.0.1:2379/v3/auth/whoami
        {"enabled":false,"locked":false,"user":"","method":"none","roles":[],"root":true,"permissions":{"read":[{"key":"AA==","range_end":"AA=="}],"write":[{"key":"AA==","range_end":"AA=="}]}}
      description: Not in etcd. It needs no credentials.
      responses:
        '200':
          description: The caller.
          content:
            application/json:
              schema:
                type: object
                required: [enabled, locked, user, method, roles, root, permissions]
                properties:
                  enabled: { type: boolean, description: Whether v3 has auth enabled. }
                  locked: { type: boolean, description: 'Whether the keys are refused to everybody, because only v2 has auth enabled.' }
                  guardedBy: { type: string, description: '`v2` while the users of v2 guard the keys. The user and the roles are then those of v2.' }
                  user: { type: string, description: The user of v3. Empty without credentials and while auth is disabled. }
                  method: { type: string, description: '`password`, `token`, `certificate` or `none`.' }
                  roles: { type: array, items: { type: string } }
                  root: { type: boolean, description: Whether the caller may make the calls that need the role `root`. }
                  permissions:
                    type: object
                    properties:
                      read: &flatRanges
                        type: array
                        description: The ranges of all roles, merged and in order. A `range_end` of one zero byte follows all keys.
                        items: { type: object, properties: { key: { type: string, format: byte }, range_end: { type: string, format: byte } } }
                      write: *flatRanges
        '401':
          description: Auth is enabled, and the request has a wrong password or a token that has ended.
          content: { application/json: { schema: { $ref: '#/components/schemas/V3Error' } } }
        default: { $ref: '#/components/responses/V3Error' }
    head:
      tags: [v3]
      operationId: headV3Whoami
      summary: The headers that a GET would have
      responses: *plainHead
  /v3/auth/status:
    post:
      tags: [v3]
      operationId: v3AuthStatus
      summary: Say whether auth is enabled
      x-grpc: /etcdserverpb.Auth/AuthStatus
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthStatusRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthStatusResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/enable:
    post:
      tags: [v3]
      operationId: v3AuthEnable
      summary: Enable auth
      x-grpc: /etcdserverpb.Auth/AuthEnable
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthEnableRequest' } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthEnableResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/disable:
    post:
      tags: [v3]
      operationId: v3AuthDisable
      summary: Disable auth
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
      x-grpc: /etcdserverpb.Auth/Authenticate
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthenticateRequest' }, example: { name: alice, password: correct horse } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthenticateResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/add:
    post:
      tags: [v3]
      operationId: v3UserAdd
      summary: Add a user
      x-grpc: /etcdserverpb.Auth/UserAdd
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserAddRequest' }, example: { name: alice, password: correct horse } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserAddResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/get:
    post:
      tags: [v3]
      operationId: v3UserGet
      summary: Get the roles of a user
      x-grpc: /etcdserverpb.Auth/UserGet
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGetRequest' }, example: { name: alice } } } }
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
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserDeleteRequest' }, example: { name: alice } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserDeleteResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/changepw:
    post:
      tags: [v3]
      operationId: v3UserChangePassword
      summary: Change the password of a user
      x-grpc: /etcdserverpb.Auth/UserChangePassword
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserChangePasswordRequest' }, example: { name: alice, password: battery staple } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserChangePasswordResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/grant:
    post:
      tags: [v3]
      operationId: v3UserGrantRole
      summary: Give a role to a user
      x-grpc: /etcdserverpb.Auth/UserGrantRole
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGrantRoleRequest' }, example: { user: alice, role: app } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserGrantRoleResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/user/revoke:
    post:
      tags: [v3]
      operationId: v3UserRevokeRole
      summary: Take a role from a user
      x-grpc: /etcdserverpb.Auth/UserRevokeRole
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserRevokeRoleRequest' }, example: { name: alice, role: app } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthUserRevokeRoleResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/add:
    post:
      tags: [v3]
      operationId: v3RoleAdd
      summary: Add a role
      x-grpc: /etcdserverpb.Auth/RoleAdd
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleAddRequest' }, example: { name: app } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleAddResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/get:
    post:
      tags: [v3]
      operationId: v3RoleGet
      summary: Get the permissions of a role
      x-grpc: /etcdserverpb.Auth/RoleGet
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGetRequest' }, example: { role: app } } } }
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
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleDeleteRequest' }, example: { role: app } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleDeleteResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/grant:
    post:
      tags: [v3]
      operationId: v3RoleGrantPermission
      summary: Give a role a permission on a key or a range
      x-grpc: /etcdserverpb.Auth/RoleGrantPermission
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGrantPermissionRequest' }, example: { name: app, perm: { permType: READ, key: Zm9v } } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleGrantPermissionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/auth/role/revoke:
    post:
      tags: [v3]
      operationId: v3RoleRevokePermission
      summary: Take a permission from a role
      x-grpc: /etcdserverpb.Auth/RoleRevokePermission
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleRevokePermissionRequest' }, example: { role: app, key: Zm9v } } } }
      responses:
        '200': { description: The response., content: { application/json: { schema: { $ref: '#/components/schemas/V3AuthRoleRevokePermissionResponse' } } } }
        default: { $ref: '#/components/responses/V3Error' }
  /v3/{call}:
    parameters: &v3Parameters
      - { name: call, in: path, required: true, description: 'The rest of a path of the JSON API, such as `kv/range`.', schema: { type: string }, example: kv/range }
    post:
      tags: [v3]
      operationId: postV3
      summary: Any other path
      description: Those of downgrades are refused, mostly with 501, and unknown ones with 404.
      responses: &v3Responses
        '501': { $ref: '#/components/responses/V3Error' }
        default: { $ref: '#/components/responses/V3Error' }
    get: { tags: [v3], operationId: getV3, summary: Any other path, responses: *v3Responses }
    head: { tags: [v3], operationId: headV3, summary: The status alone, responses: *plainHead }
  /v3beta/{call}:
    parameters: *v3Parameters
    post:
      tags: [v3]
      operationId: postV3beta
      summary: The same as below /v3, for older clients
      requestBody: &v3AnyRequest { content: { application/json: { schema: { type: object }, example: { key: Zm9v } } } }
      responses: &v3AnyResponses
        '200': { description: The response., content: { application/json: { schema: { type: object } } } }
        '501': { $ref: '#/components/responses/V3Error' }
        default: { $ref: '#/components/responses/V3Error' }
    get: { tags: [v3], operationId: getV3beta, summary: 'The same as below /v3, for older clients', responses: *v3Responses }
    head: { tags: [v3], operationId: headV3beta, summary: The status alone, responses: *plainHead }
  /v3alpha/{call}:
    parameters: *v3Parameters
    post: { tags: [v3], operationId: postV3alpha, summary: 'The same as below /v3, for older clients', requestBody: *v3AnyRequest, responses: *v3AnyResponses }
    get: { tags: [v3], operationId: getV3alpha, summary: 'The same as below /v3, for older clients', responses: *v3Responses }
    head: { tags: [v3], operationId: headV3alpha, summary: The status alone, responses: *plainHead }

  /version:
    get:
      tags: [health]
      operationId: getVersion
      summary: The version of etcd whose API is served
      description: A cluster that began without the v3 API says 2.3.8, without `storage`, until `--etcd-version` says otherwise.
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
      summary: The headers that a GET would have
      responses: *plainHead
  /health:
    get:
      tags: [health]
      operationId: getHealth
      summary: Whether a quorum responds
      description: As in etcd, `?serializable=true` asks for no quorum, and `?exclude=NOSPACE` overlooks that alarm and a full disk.
      x-curl: |
        $ curl http://127.0.0.1:2379/health
        {"health":"true"}
      responses:
        '200': &health
          description: '`{"health":"true"}`, or `"false"` with status 503: without a quorum or, with a `reason`, when the disk is nearly full or an alarm is raised.'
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
      summary: The status alone
      responses: *plainHead
  /metrics:
    get:
      tags: [health]
      operationId: getMetrics
      summary: Metrics for Prometheus
      description: The metrics of the member or gateway that responds. `docs/monitoring.md` lists them.
      responses:
        '200':
          description: The Prometheus text format.
          content:
            text/plain:
              schema: { type: string }
              example: "# TYPE witan_has_leader gauge\nwitan_has_leader 1\n"
        '503':
          description: Eight other requests for the metrics are being served.
          content:
            text/plain:
              schema: { type: string }
              example: "Limit of concurrent requests reached (8), try again later.\n"
    head:
      tags: [health]
      operationId: headMetrics
      summary: The status alone
      responses: *plainHead
  /config/local/log:
    put:
      tags: [health]
      operationId: setLogLevel
      summary: Change the log level
      description: It applies to the member or gateway that responds, until that is restarted. A gateway accepts it only from a loopback address.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [Level]
              properties:
                Level: { type: string, description: 'CRITICAL, ERROR, WARNING, NOTICE, INFO, DEBUG or TRACE, in any case.' }
            example: { Level: DEBUG }
      responses:
        '204': { description: The level is changed. }
        '400': { $ref: '#/components/responses/Message' }
        '401': { $ref: '#/components/responses/Message' }
        '403': { $ref: '#/components/responses/Message' }
  /debug/pprof/{profile}:
    parameters:
      - name: profile
        in: path
        required: true
        description: '`profile` for the CPU, `trace`, `heap`, `allocs`, `goroutine`, or another name that the page `/debug/pprof/` lists, except `cmdline` and `symbol`.'
        schema: { type: string }
        example: heap
    get:
      tags: [operations]
      operationId: getProfile
      summary: A profile of the process
      description: |
        For `go tool pprof http://127.0.0.1:2379/debug/pprof/heap`. It is served only with `--enable-pprof`, and only to the role root
        while auth is enabled. A gateway forwards the request to a member.
      parameters:
        - name: seconds
          in: query
          description: How long to measure. The default is 30 for `profile` and 1 for `trace`; the others then show the difference over that time.
          schema: { type: integer, minimum: 1 }
        - name: debug
          in: query
          description: 1 or 2 for text. Not for `profile` and `trace`.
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
          description: A parameter is wrong.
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
      summary: The status alone
      responses: *plainHead
  /livez:
    get:
      tags: [health]
      operationId: getLive
      summary: Whether the process serves requests
      x-curl: |
        $ curl http://127.0.0.1:2379/livez
        {"status":"ok"}
      description: A supervisor may restart a process that does not respond. It responds while the member is starting, too.
      parameters:
        - &verbose
          name: verbose
          in: query
          description: List every check. The name alone, `?verbose`, is enough.
          allowEmptyValue: true
          schema: { type: boolean }
        - &exclude
          name: exclude
          in: query
          description: Leave out a check. etcd's `linearizable_read` stands for `started`, `leader` and `quorum`. An unknown name is ignored.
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
      summary: The status alone
      responses: *plainHead
  /readyz:
    get:
      tags: [health]
      operationId: getReady
      summary: Whether the server is ready for clients
      x-curl: |
        $ curl http://127.0.0.1:2379/readyz
        {"status":"ok"}
      parameters:
        - *verbose
        - *exclude
        - name: include
          in: query
          description: Let the check `non_learner` fail the probe, or `disk`, which otherwise does not count for Kubernetes and at `--listen-metrics-urls`.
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
      summary: The status alone
      responses: *plainHead
  /livez/{check}:
    parameters:
      - name: check
        in: path
        required: true
        description: '`serializable_read`, as in etcd, or `serving`. They are the same check.'
        schema: { type: string }
        example: serializable_read
    get:
      tags: [health]
      operationId: getLiveCheck
      summary: One check of /livez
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
      summary: The status alone
      responses: *plainHead
  /readyz/{check}:
    parameters:
      - name: check
        in: path
        required: true
        description: etcd's `data_corruption`, `serializable_read`, `linearizable_read` or `non_learner`, or a check that `/readyz?verbose` lists.
        schema: { type: string }
        example: linearizable_read
    get:
      tags: [health]
      operationId: getReadyCheck
      summary: One check of /readyz
      description: A gateway has the checks `shutdown` and `members`, and forwards the others to a member.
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
      summary: The status alone
      responses: *plainHead

components:
  securitySchemes:
    basic:
      type: http
      scheme: basic
      description: A user and its password. They are ignored while auth is disabled. Without them the role `guest` applies in v2. Below `/v3` the user is one of v3. While only one API has auth enabled, its root administers both, and in a unified cluster its users count in both.
    token:
      type: http
      scheme: bearer
      description: A token of the v3 API, from `/v3/auth/authenticate`. The word `Bearer` may be left out.

  parameters:
    key:
      name: key
      in: path
      required: true
      description: The key without its first slash. Clients may write `/` as `%2F`.
      schema: { type: string, maxLength: 32768 }
      example: message
    recursive:
      name: recursive
      in: query
      description: Include everything below the directory.
      schema: { type: boolean }
    sorted:
      name: sorted
      in: query
      description: Accepted as in etcd; listings are always sorted.
      schema: { type: boolean }
    quorum:
      name: quorum
      in: query
      description: Make the read linearizable. Without it this member's replica is read, which may be stale.
      schema: { type: boolean }
    wait:
      name: wait
      in: query
      description: Watch, that is, respond at the next change.
      schema: { type: boolean }
    waitIndex:
      name: waitIndex
      in: query
      description: With `wait`, the first index to watch.
      schema: { type: integer, format: int64, minimum: 0 }
    stream:
      name: stream
      in: query
      description: With `wait`, keep the response open and send every change.
      schema: { type: boolean }
    rawValue:
      name: raw
      in: query
      description: Return only the value, as `text/plain` if it is UTF-8 and otherwise as `application/octet-stream`. A directory is error 102. Not in etcd.
      schema: { type: boolean }
    valueEncoding:
      name: encoding
      in: query
      description: Return values in base64, which keeps bytes that are not UTF-8. Not in etcd.
      schema: { type: string, enum: [base64] }
    limit:
      name: limit
      in: query
      description: The maximum number of nodes or events in a page. Events and search have 1,000 by default. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 10000 }
    after:
      name: after
      in: query
      description: In a listing or a search, start the page after this key, which is below the directory and need not exist. Not in etcd.
      schema: { type: string }
    maxBytes:
      name: maxBytes
      in: query
      description: End the page with the node or event at which the body reaches this size, or 4 MiB. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    depth:
      name: depth
      in: query
      description: How many levels of a recursive listing to read. Deeper directories have no `nodes`. Not in etcd.
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    keysOnly:
      name: keysOnly
      in: query
      description: Omit the values. Not in etcd.
      schema: { type: boolean }
    count:
      name: count
      in: query
      description: Return only the number of nodes that the listing would have. Not in etcd.
      schema: { type: boolean }
    hidden:
      name: hidden
      in: query
      description: Include nodes whose names begin with `_`. Not in etcd.
      schema: { type: boolean }
    atIndex:
      name: atIndex
      in: query
      description: Read the tree as it was right after this index; 0 means now. Error 401 if that state is no longer known, 203 if this member has not seen the index. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    atTime:
      name: atTime
      in: query
      description: >-
        Read the keys as they were at this time: RFC 3339, `2026-12-29 14:02`, `14:02`, or an age such as `10m` or `2d`. Without an offset, or a suffix such as `[Europe/Berlin]`, it is UTC.
        It needs a quorum. `X-Etcd-Index` or `X-Witan-Revision` has the chosen number. A time before the history is error 401 in v2, and status 410 in v3. Not in etcd.
      schema: { type: string }
    partial:
      name: partial
      in: query
      description: With `atIndex` or `atTime`, list a directory even if the past of some keys is unknown. `X-Witan-Unknown` names those. Not in etcd.
      schema: { type: boolean }
    minIndex:
      name: minIndex
      in: query
      description: First wait until this member has seen this index. After `timeout`, a minute at most, the status is 504. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    timeout:
      name: timeout
      in: query
      description: How long to wait for a change or for `minIndex`, as `30s`, `1m30s` or a number of seconds. A long poll then ends with 204; a stream just ends. Not in etcd.
      schema: { type: string }
    heartbeat:
      name: heartbeat
      in: query
      description: With `stream`, send a newline after this long without a change (100ms at least); with server-sent events, a comment line. Not in etcd.
      schema: { type: string }
    prefix:
      name: prefix
      in: query
      description: The directory to read. It is a whole key, so `/a` does not include `/ab`.
      schema: { type: string, default: / }
    knownETags:
      name: If-None-Match
      in: header
      description: Respond with 304 if the key has one of these ETags. The JSON of a key with a TTL is always sent. Not in etcd.
      schema: { type: string }
    lastEventID:
      name: Last-Event-ID
      in: header
      description: With server-sent events, resume after this index. It takes precedence over `waitIndex`. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    value:
      name: value
      in: query
      description: The value, if it is not in the body.
      schema: { type: string }
    ttl:
      name: ttl
      in: query
      description: The seconds until the key expires. A write without it makes the key permanent.
      schema: { type: integer, format: int64, minimum: 0, maximum: 7000000000 }
    dir:
      name: dir
      in: query
      description: The key is a directory.
      schema: { type: boolean }
    refresh:
      name: refresh
      in: query
      description: Set the TTL, keep the value, and notify no watcher.
      schema: { type: boolean }
    prevExist:
      name: prevExist
      in: query
      description: The key must exist (`true`) or must not (`false`).
      schema: { type: boolean }
    prevIndex:
      name: prevIndex
      in: query
      description: The `modifiedIndex` that the key must have. 0 is no condition.
      schema: { type: integer, format: int64, minimum: 0 }
    prevValue:
      name: prevValue
      in: query
      description: The value that the key must have.
      schema: { type: string }
    noValueOnSuccess:
      name: noValueOnSuccess
      in: query
      description: On success, return only the action.
      schema: { type: boolean }
    rawBody:
      name: raw
      in: query
      description: The body is the value, whatever its media type, and all parameters are in the query. Not in etcd.
      schema: { type: boolean }
    writeEncoding:
      name: encoding
      in: query
      description: "`value` and `prevValue` are in base64, and so are the values of the response. Not in etcd."
      schema: { type: string, enum: [base64] }
    ifMatch:
      name: If-Match
      in: header
      description: The key's `ETag`, strong or weak, which is the same as `prevIndex`; or `*`, the same as `prevExist=true`. Not in etcd.
      schema: { type: string }
    ifAbsent:
      name: If-None-Match
      in: header
      description: Only `*`, which is the same as `prevExist=false`. Not in etcd.
      schema: { type: string }
    seen:
      name: X-Etcd-Index
      in: header
      description: |
        The highest index that this client has seen at any member. Its write then gets a higher one, also with several groups. Not in etcd.
      schema: { type: integer, format: int64, minimum: 0 }
    holdTTL:
      name: ttl
      in: query
      description: How long a lock, a lead or a claim lasts without a renewal, as a duration or in seconds. The default is 15 seconds, and the least is 1.
      schema: { type: string }
      example: '60'
    waitForTurn:
      name: wait
      in: query
      description: Wait for the lock, the lead, a new leader, a job or a message. A HEAD cannot wait.
      schema: { type: boolean }
    waitTimeout:
      name: timeout
      in: query
      description: The longest wait. By default there is no limit.
      schema: { type: string }
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: Any text of up to 255 bytes, such as a UUID. For ten minutes, the same request with the same key takes effect only once, on any member.
      schema: { type: string }
    nameFilter:
      name: q
      in: query
      description: Only the names that contain this text.
      schema: { type: string }
    pageLimit:
      name: limit
      in: query
      description: A page of names, jobs, messages or subscribers has 100 by default, and at most 1,000.
      schema: { type: integer, minimum: 1, maximum: 1000 }
    pageAfter:
      name: after
      in: query
      description: For a page of names, jobs or subscribers, the `after` of the page before.
      schema: { type: string }
    maxCount:
      name: maxCount
      in: query
      description: Stop each count of jobs or messages at this number, and set `atLeast`.
      schema: { type: integer, minimum: 1, maximum: 10000000, default: 10000 }
    resumeIndex:
      name: waitIndex
      in: query
      description: Elections and topics take it only with server-sent events, where a topic resumes at this index.
      schema: { type: integer, format: int64, minimum: 0 }
    resumeID:
      name: Last-Event-ID
      in: header
      description: A topic's stream resumes after this id. An election's stream always begins with the current leader.
      schema: { type: string }
    flatPrefix:
      name: prefix
      in: query
      description: "`true` means all keys that begin with the key in the path."
      schema: { type: boolean }
    flatIfMatch:
      name: If-Match
      in: header
      description: The status is 412 unless the key has this `ETag`, or with `*` exists.
      schema: { type: string }
    flatIfNoneMatch:
      name: If-None-Match
      in: header
      description: "`*` makes a PUT only create, and the key's `ETag` makes a GET 304."
      schema: { type: string }

  headers:
    X-Etcd-Cluster-Id:
      description: The id of the cluster, in hexadecimal.
      schema: { type: string }
    X-Etcd-Index:
      description: The index up to which this member has the changes of the requested part of the tree.
      schema: { type: integer, format: int64 }
    X-Raft-Index:
      description: The position in the raft log, for diagnosis only.
      schema: { type: integer, format: int64 }
    X-Raft-Term:
      description: The raft term, for diagnosis only.
      schema: { type: integer, format: int64 }
    ETag:
      description: The `modifiedIndex` of the key, or below `/v3/keys` its `modRevision`, in quotes. Directories have none.
      schema: { type: string }
    Link:
      description: The next page, if there is one, with `rel="next"`. Resolve it against the URL of the request, since behind a proxy it is only a query.
      schema: { type: string }
    X-Witan-After:
      description: If there is a next page, its `after`, percent-encoded where a query needs that.
      schema: { type: string }
    X-Witan-Revision:
      description: The revision of the flat key space that the response shows. Wait from the next one to miss nothing.
      schema: { type: integer, format: int64 }
    X-Witan-Time:
      description: The moment that `atTime` names, in RFC 3339; also with status 404. If it is missing, the server has ignored `atTime`.
      schema: { type: string }
    X-Witan-Unknown:
      description: With `partial`, the keys at or below which nodes may be missing, percent-encoded and separated by commas. The listed nodes are right. Each page may name other keys.
      schema: { type: string }
    X-Witan-Unknown-Causes:
      description: >-
        A word for each key of `X-Witan-Unknown`. `expiring`: only keys with a TTL are missing there. `unkept`: the key is rewritten all the time,
        has lost its TTL, or holds queues and the like. `lost`: versions were evicted or forgotten.
      schema: { type: string }
    X-Witan-Since:
      description: The history has every change of the key after this index. 0 means that it has all.
      schema: { type: integer, format: int64 }
    X-Witan-Since-Time:
      description: The history has every change of the key after this time, in RFC 3339.
      schema: { type: string }
    X-Witan-Revision-Time:
      description: When `X-Witan-Revision` was made, in RFC 3339. Only for one key at a past revision or time; also with status 404.
      schema: { type: string }
    X-Witan-Create-Revision:
      description: The revision that created the key.
      schema: { type: integer, format: int64 }
    X-Witan-Mod-Revision:
      description: The revision of the last change of the key.
      schema: { type: integer, format: int64 }
    X-Witan-Version:
      description: The number of puts since the key was created.
      schema: { type: integer, format: int64 }
    X-Witan-Lease:
      description: The id of the key's lease in decimal, if it has one.
      schema: { type: string }
    X-Witan-TTL:
      description: The seconds that the lease has left. Not with `serializable` or `revision`.
      schema: { type: integer, format: int64 }

  requestBodies:
    Change:
      description: The parameters as a form, which takes precedence over the query; or with `raw=true` the value.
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
          schema: { description: 'With `raw=true`, the value.' }
    Creation:
      description: The parameters as a form, which takes precedence over the query; or with `raw=true` the value.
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
      description: The value, whatever its media type.
      content:
        text/plain: { schema: { type: string }, example: Hello world }
        application/octet-stream: { schema: { type: string, format: binary } }
    PeerURLs:
      required: true
      description: The member's peer URLs, `http://HOST:PORT`, at most 16.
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
          example: { peerURLs: ['http://10.0.0.4:2380'] }

  responses:
    Changed: # not Event: ogen would give it the type name that it makes of the schema Event
      description: The change.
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
      description: The node that was read, or the change that was watched. With `raw` the body is the value; it is `application/json` only if it is JSON and the request accepts that and no `text/plain`.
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
          description: With `raw`, `sandbox`.
          schema: { type: string }
        X-Content-Type-Options:
          description: With `raw`, `nosniff`.
          schema: { type: string }
        Retry-After:
          description: The seconds to wait if a stream of server-sent events cannot be served now.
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
      description: The key has an ETag that `If-None-Match` names.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Raft-Index: { $ref: '#/components/headers/X-Raft-Index' }
        X-Raft-Term: { $ref: '#/components/headers/X-Raft-Term' }
        ETag: { $ref: '#/components/headers/ETag' }
    Error: &error
      description: An error with a code.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 100, message: Key not found, cause: /message, index: 12 }
    ReadError:
      description: An error of a read, with a code.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    Unavailable:
      description: The member is starting, overloaded or short of disk space. Nothing was done; retry, or try another member. On etcd's routes, a starting member gives most libraries a closed connection instead.
      headers:
        X-Etcd-Cluster-Id: { $ref: '#/components/headers/X-Etcd-Cluster-Id' }
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        Retry-After:
          description: The seconds to wait before a retry.
          schema: { type: integer }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 300, message: Raft Internal Error, cause: 'the member has not started yet: it waits for a quorum', index: 0 }
    NotRoot:
      description: The credentials are wrong, or the operation needs the role root.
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
      description: An error with a message.
      headers: &messageHeaders
        X-Etcd-Index: { $ref: '#/components/headers/X-Etcd-Index' }
        Retry-After: { description: 'With 429 and 503, the seconds to wait before a retry.', schema: { type: integer } }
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
      description: An error with a message.
      headers: *messageHeaders
      content: { application/json: { schema: { type: object, x-go-type: Message, properties: *messageProperties } } }
    InstanceInV3:
      description: The instance is a key of v3, and this route changes only keys of v2.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    Acquired:
      description: The caller holds the lock, or leads.
      headers: *heldHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Contender' } } }
    Lost:
      description: Nothing is held under this id. It has expired or was ended, and no request brings it back.
      headers: *indexHeaders
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Error' }
          example: { errorCode: 100, message: Key not found, cause: 'nothing is held under this id: it has expired or was ended', index: 12 }
    AlreadyEnded:
      description: The request with this `Idempotency-Key` has succeeded before, and what it took has ended since. Use a new key.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    KeyReused:
      description: This `Idempotency-Key` was used with another body or other parameters. Only `wait` and `timeout` may differ.
      headers: *indexHeaders
      content: { application/json: { schema: { $ref: '#/components/schemas/Error' } } }
    FlatPut:
      description: The key as it is now, without its value. The status is 201 if it is new.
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
      description: With `prefix` or `wait`, JSON or events. Without both, the value of `key`.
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
        Retry-After: { description: The seconds to wait before a retry. Nothing was done., schema: { type: integer } }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/FlatResult' }
        text/plain: { schema: { type: string } }
        application/octet-stream: { schema: { type: string, format: binary } }
        text/event-stream: { schema: { type: string } }
    FlatValue:
      description: The value; it is `application/json` only if it is JSON and the request accepts that and no `text/plain`. With `prefix` or `wait`, JSON or events.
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
      description: A condition has failed. The headers show the key as it is.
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
    V3Error:
      description: An error of the v3 API.
      headers:
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        Retry-After: { description: The seconds to wait before a retry. Nothing was done., schema: { type: integer } }
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    FlatReadError:
      description: The key is missing, or the history does not reach back so far.
      headers:
        X-Witan-Revision: { $ref: '#/components/headers/X-Witan-Revision' }
        X-Witan-Time: { $ref: '#/components/headers/X-Witan-Time' }
        X-Witan-Revision-Time: { $ref: '#/components/headers/X-Witan-Revision-Time' }
        Retry-After: { description: The seconds to wait before a retry. Nothing was done., schema: { type: integer } }
      content: { application/json: { schema: { $ref: '#/components/schemas/V3Error' } } }
    FlatUnauthorized:
      description: Auth is enabled, and the request has no credentials, a wrong password, or a token that has ended.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    FlatForbidden:
      description: The user lacks the permission, only v2 has auth enabled and the cluster is not unified, or a page of another origin asks for a change.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/V3Error' }
    V3StreamRefused:
      description: An error before the first response of a stream. It is a `V3Error`, or its `error` is a `V3StreamError`.
      headers:
        Retry-After: { description: The seconds to wait before a retry. Nothing was done., schema: { type: integer } }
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
          description: One for each check that has failed.
          items: { type: string }
        checks:
          type: array
          description: With `verbose`, every check.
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
        key: { type: string, description: Absent for the root. }
        value: { type: string }
        encoding: { type: string, description: '`base64` if the value is in base64.' }
        dir: { type: boolean }
        expiration: { type: string, format: date-time, description: 'When it expires, by the clock of the member that set the TTL.' }
        ttl: { type: integer, format: int64, description: The seconds left. }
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
        count: { type: integer, format: int64, description: The result of `count=true`. }
    EventPage:
      type: object
      required: [index, events]
      properties:
        index: { type: integer, format: int64, description: The page is complete up to this index. }
        more: { type: boolean, description: "The page was cut short, perhaps inside a batch." }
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
        next: { type: integer, format: int64, description: The `after` of the next page. }
        since: { type: integer, format: int64, description: No change after this index is missing. 0 means that none is. }
        sinceTime: { type: string, format: date-time, description: No change after this time is missing. }
        busy:
          type: array
          description: Up to 20 of the keys whose changes only `all` lists.
          items: { type: string }
    Change:
      type: object
      required: [index, firstIndex, keys]
      properties:
        index: { type: integer, format: int64, description: The last index of the write or batch. }
        firstIndex: { type: integer, format: int64, description: Its first index. }
        time: { type: string, format: date-time }
        user: { type: string }
        keys:
          type: array
          items: { $ref: '#/components/schemas/ChangedKey' }
        incomplete: { type: boolean, description: It may have changed more keys. }
    ChangedKey:
      type: object
      required: [key, action]
      properties:
        key: { type: string }
        action: { type: string, enum: [add, change, remove] }
        old: { $ref: '#/components/schemas/KeyState' }
        new: { $ref: '#/components/schemas/KeyState' }
    KeyState:
      type: object
      description: A key before or after a change. It is absent if the key was.
      properties:
        value: { type: string, description: Only with `values`. }
        dir: { type: boolean }
        expires: { type: boolean, description: It had a TTL. }
        unknown: { type: boolean, description: The version was forgotten or is not kept. }
    Settings:
      type: object
      required: [view, index, exists, values]
      properties:
        view: { type: string, description: "A hash of `exists`, the names and the values. It holds at every member, and after a restore." }
        index: { type: integer, format: int64, description: An index at which the directory had these values. }
        exists: { type: boolean, description: Whether the directory exists. }
        values:
          type: object
          description: The values, by their paths below the directory.
          additionalProperties: { type: string }
        base64:
          type: object
          description: The keys whose name or value is not UTF-8, with both in base64. They are not in `values`.
          additionalProperties: { type: string }
    ServiceList:
      type: object
      required: [index, view, services, skipped]
      properties:
        index: { type: integer, format: int64, description: The index at which the keys were read. }
        view: { type: string, description: "Stands for the caller's permissions, and for the revision at which v3's keys were read." }
        apis: { $ref: '#/components/schemas/ServiceAPIs' }
        partial: { type: boolean, description: "If true, `services` has only those that may have changed. One that is gone has no instances, and `skipped` is empty." }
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
    ServiceInstances:
      type: object
      required: [index, view, name, instances, skipped]
      properties:
        index: { type: integer, format: int64, description: The index at which the keys were read. }
        view: { type: string, description: "Stands for the caller's permissions, and for the revision at which v3's keys were read." }
        apis: { $ref: '#/components/schemas/ServiceAPIs' }
        name: { type: string }
        instances:
          type: array
          items: { $ref: '#/components/schemas/Instance' }
        skipped:
          type: array
          items: { $ref: '#/components/schemas/SkippedKey' }
    ServiceAPIs:
      type: array
      description: The APIs whose keys all count as instances, if the caller may read them. Absent unless the cluster is unified.
      items: { type: string, enum: [v2, v3] }
    Instance:
      type: object
      required: [id, address, host, port, weight, tags, meta]
      properties:
        id: { type: string, description: Its key after `/services/NAME/`. }
        api: { type: string, enum: [v2, v3], description: The API that has its key. Absent unless the cluster is unified. }
        address: { type: string }
        host: { type: string, description: Empty if the address has none. }
        port: { type: integer, description: 0 if the address has none. }
        weight: { type: integer, minimum: 0, maximum: 255, description: 0 means that it is draining. }
        tags: { type: array, items: { type: string } }
        meta: { type: object, additionalProperties: { type: string } }
        ttl: { type: integer, format: int64, description: The seconds left. Absent if the key does not expire. }
        key: { type: string, description: Absent in a list. }
        warning: { type: string, description: "After a PUT or PATCH, why lists leave the instance out. Absent if they show it." }
    InstanceFields:
      type: object
      properties:
        address: { type: string, nullable: true, description: By default the ID. }
        weight: { type: integer, nullable: true, minimum: 0, maximum: 255, description: 'The share of the traffic, by default 1. 0 drains the instance.' }
        tags: { type: array, nullable: true, items: { type: string } }
        meta: { type: object, nullable: true, additionalProperties: { type: string, nullable: true } }
      example: { address: '10.0.0.5:8080', weight: 3, tags: [canary], meta: { zone: eu } }
    SkippedKey:
      type: object
      description: A key below `/services` that is no instance.
      required: [key, reason]
      properties:
        api: { type: string, enum: [v2, v3], description: The API that has the key. Absent unless the cluster is unified. }
        key: { type: string }
        reason: { type: string }
        cause: { type: string, description: "For the keys of an open API: why the cluster keeps services in the other API, and how to undo that." }
    TargetGroups:
      type: array
      description: One group for each instance that has a host.
      items: { $ref: '#/components/schemas/TargetGroup' }
    TargetGroup:
      type: object
      required: [targets, labels]
      properties:
        targets: { type: array, items: { type: string } }
        labels: { type: object, additionalProperties: { type: string }, description: Their names begin with `__meta_witan_`. }
    Contender:
      type: object
      description: A holder of a lock, a waiter for it, or a leader.
      required: &contenderRequired [id, ttl, token, key, check]
      properties: &contenderProperties
        id: { type: string }
        ttl: &secondsLeft { type: integer, format: int64, description: The seconds left. }
        token: &fencingToken { type: integer, format: int64, description: For fencing. Whoever comes later has a higher token. }
        key: { type: string }
        check: { $ref: '#/components/schemas/BatchOp' }
        limit: { type: integer, description: 'How many may hold the lock, if more than one.' }
        value: { type: string }
        valueBase64: &valueBase64 { type: string, format: byte, description: In place of a `value` that is not UTF-8. }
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
        after: &nextPage { type: string, description: 'Where the next page begins, also after a short or empty page. Absent on the last.' }
      example: { locks: [{ name: nightly, holderCount: 1, waiterCount: 2 }] }
    Election:
      type: object
      required: [name, leader, candidates]
      properties:
        name: { type: string }
        # A copy of Contender, because OpenAPI 3.0 cannot make a reference nullable, not even inside allOf.
        leader: &leaderOrNull { type: object, nullable: true, x-go-type: Contender, required: *contenderRequired, properties: *contenderProperties, description: Null if nobody leads. }
        candidates: { type: integer, description: The leader and those who wait. }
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
        present: { type: array, items: { type: string }, description: 'Who was waiting at the end, with the caller.' }
        left: { type: array, items: { type: string }, description: 'Who was seen waiting, but gave up or died.' }
        missing: { type: array, items: { type: string }, description: Who is in `expect` and was never seen. }
      example: { message: 2 of 3 are at the barrier, count: 3, present: [a, b], left: [], missing: [c] }
    Item:
      type: object
      description: A message.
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
        job: { type: string, description: The id of the job. }
        try: { type: integer, description: 1 for the job's first claim. }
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
        ids: { type: array, minItems: 1, maxItems: 100, items: { type: string }, description: 'The `id` of each claim, and not that of its job.' }
      example: { ids: [00000000000000000012.5GQ7ZJ2MXH4TKD3VBN6RWCYLPA-60s-try1] }
    LostClaims:
      type: object
      required: [lost]
      properties:
        lost: { type: array, items: { type: string }, description: The ids of the claims that had expired or ended. }
      example: { lost: [] }
    NewJob:
      type: object
      description: A job has either `value` or `valueBase64`.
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
        tries: { type: integer, description: How often the job was claimed. }
        age: { type: integer, format: int64, description: 'Seconds since the job was added, was delayed, became due or failed. It is missing if that is older than the history of events.' }
        due: { type: string, format: date-time, description: When a delayed job is due. }
        reason: { type: string, description: The `fail` with which a worker has made the job a dead letter. }
      example: &job { id: '00000000000000000012', value: welcome ada, state: failed, tries: 1, age: 42, reason: no such mailbox }
    JobState:
      type: object
      required: [job, state]
      properties:
        job: { type: string }
        state: { type: string, enum: [done, ready, delayed, failed, dropped] }
        was: { type: string, description: "After a cancel, the state that the job had. If it is `claimed`, the work may have happened." }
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
        atLeast: &atLeast { type: boolean, description: A count has stopped at `maxCount`. }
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
        missed: { type: integer, description: How many messages before and among these have expired or were deleted. }
        unverified: { type: boolean, description: More messages may be gone than `missed` says. }
        position: { type: string, description: The `after` of the next request. }
      example: { messages: [{ id: '00000000000000000012', value: web 1.4 }], missed: 0, position: '00000000000000000013' }
    Subscriber:
      type: object
      required: [name, position]
      properties:
        name: { type: string }
        position: { type: string }
        lag: { type: integer, description: The number of kept messages after the position. Absent in the response to a PUT. }
        atLeast: *atLeast
      example: &subscriber { name: audit, position: '00000000000000000012', lag: 3 }
    Topic:
      type: object
      required: [name, messageCount, subscriberCount, lag]
      properties:
        name: { type: string }
        messageCount: { type: integer }
        subscriberCount: { type: integer }
        lag: { type: integer, description: That of the subscriber that is furthest behind. }
        atLeast: *atLeast
        subscribers: { type: array, items: { $ref: '#/components/schemas/Subscriber' }, description: Absent in a list of topics. }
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
        after: { type: string, description: 'If the search is not complete, where it continues.' }
    Error:
      type: object
      required: [errorCode, message, index]
      properties:
        errorCode: { type: integer }
        message: { type: string }
        cause: { type: string }
        index: { type: integer, format: int64, description: The index that the member had reached. }
        op: { type: integer, description: 'Which operation of a batch was refused, counted from 0.' }
    BatchRequest:
      type: object
      required: [ops]
      additionalProperties: false
      properties:
        ops: { type: array, minItems: 1, maxItems: 1000, items: { $ref: '#/components/schemas/BatchOp' } }
    BatchOp:
      type: object
      description: The fields are the parameters of a single write. One that is repeated, or that the operation does not take, is refused.
      required: [op, key]
      additionalProperties: false
      properties:
        op: { type: string, enum: [set, create, createInOrder, update, compareAndSwap, delete, compareAndDelete, check] }
        key: { type: string }
        value: { type: string }
        encoding: { type: string, enum: [base64], description: Of `value` and `prevValue`. }
        ttl: { type: integer, format: int64, minimum: 0 }
        dir: { type: boolean }
        recursive: { type: boolean, description: For `delete`. }
        refresh: { type: boolean, description: 'For `set`, `update` and `compareAndSwap`.' }
        prevValue: { type: string, description: 'For `compareAndSwap`, `compareAndDelete` and `check`; in a `check` it may be empty.' }
        prevIndex: { type: integer, format: int64, minimum: 0, description: 'For `compareAndSwap`, `compareAndDelete` and `check`.' }
        prevExist: { type: boolean, description: For `check`. }
    BatchResult:
      type: object
      required: [action, index, events]
      properties:
        action: { type: string, enum: [batch] }
        index: { type: integer, format: int64, description: The index after the batch. }
        events: { type: array, description: One for each operation that is not a `check`., items: { $ref: '#/components/schemas/Event' } }
    HistoryPage:
      type: object
      required: [index, events]
      properties:
        index: { type: integer, format: int64, description: The index that the member had reached. }
        events: { type: array, items: { $ref: '#/components/schemas/Revision' } }
    Revision:
      type: object
      description: An event with what was recorded about its request.
      required: [action, node]
      properties:
        action: { type: string, enum: [set, create, update, delete, compareAndSwap, compareAndDelete, expire] }
        node: { $ref: '#/components/schemas/Node' }
        prevNode: { $ref: '#/components/schemas/Node' }
        time: { type: string, format: date-time, description: By the clock of the member that accepted the request. An expiry has none. }
        user: { type: string, description: 'The authenticated user, if there was one.' }
    Member:
      type: object
      required: [id, name, peerURLs, clientURLs]
      properties:
        id: { type: string }
        name: { type: string }
        peerURLs: { type: array, items: { type: string } }
        clientURLs: { type: array, items: { type: string } }
        isLearner: { type: boolean, description: 'True for a learner, which serves clients but does not vote. Absent for other members.' }
    Permissions:
      type: object
      description: Key patterns. One that ends with `*` matches every key that begins with the rest of it; any other matches one key.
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
      description: With `grant` or `revoke` the role is changed; otherwise it is created with `permissions`.
      required: [role]
      properties:
        role: { type: string, description: The name in the path. }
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
      description: '`roles` is for a new user; `grant` and `revoke` change the roles of one that exists.'
      required: [user]
      properties:
        user: { type: string, description: The name in the path. }
        password: { type: string, format: password, description: At most 72 bytes. }
        roles: *texts
        grant: *texts
        revoke: *texts
    Caller:
      type: object
      required: [enabled, user, method, roles, permissions]
      properties:
        enabled: { type: boolean, description: Whether v2 has auth enabled. }
        locked: { type: boolean, description: 'True if the keys are refused to everybody, because only v3 has auth enabled. Otherwise it is left out.' }
        guardedBy: { type: string, description: '`v3` while the users of v3 guard the keys. The user and the roles are then those of v3, and the permissions are the paths in their ranges.' }
        clusterKey: { type: boolean, description: 'The member runs with a cluster key, so the cluster has one set of users.' }
        user: { type: string, description: Empty for a guest and while auth is disabled. }
        method: { type: string, description: '`password`, `certificate` or `none`; for a user of v3 also `token`.' }
        roles: { type: array, items: { type: string } }
        permissions: { $ref: '#/components/schemas/Permissions' }
    Unified:
      type: object
      required: [unified, authEnabled, users, roles, serviceKeys, serviceKeyCount]
      properties:
        unified: { type: boolean }
        authEnabled: { type: array, items: { type: string }, description: 'The APIs that have auth enabled: `v2`, `v3`.' }
        unprotected: { type: string, description: 'The API whose keys this member opens to everybody by `--unprotected-api`, whatever the setting is.' }
        users: { type: array, items: { $ref: '#/components/schemas/Gain' }, description: 'With auth in one API, its users that have keys of the other API through the setting.' }
        roles: { type: array, items: { $ref: '#/components/schemas/Gain' }, description: The same for its roles. }
        guest: { $ref: '#/components/schemas/Gain' }
        serviceKeys: { type: array, items: { type: string }, description: 'The first 1,000 keys of v3 below `/services/`.' }
        serviceKeyCount: { type: integer, format: int64 }
    Gain:
      type: object
      description: Keys for people to read. Each is a key, a prefix and `*`, or a range as `[KEY,END)`, and is quoted as in Go unless it is printable.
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
        closedIndex: { type: integer, format: int64, description: This member has every change of every group up to this index. }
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
              storeBytes: { type: integer, format: int64, description: Disk space of the group's store on this member. }
              skippedEntries: { type: integer, format: int64 }
        meta:
          type: object
          description: 'The meta group, which holds the members, users and roles.'
          properties:
            leader: { type: string }
            term: { type: integer, format: int64 }
            voters: { type: array, items: { type: string } }
        added:
          type: array
          description: The groups that the cluster has gained, which hold no part of the tree. Missing if there are none.
          items: { $ref: '#/components/schemas/AddedGroupStats' }
        upgrade: { $ref: '#/components/schemas/UpgradeStats' }
        origin:
          type: object
          description: Where the cluster's history begins. A higher index or revision means newer data only within one timeline.
          properties:
            founding: { type: string, description: 'The random id of the timeline, which changes with every bootstrap, restore and recovery.' }
            parent: { type: string, description: The timeline that the cluster was recovered from. }
            firstIndex: { type: integer, format: int64, description: The index at which a restored or recovered cluster began. }
    Usage:
      type: object
      description: What the keys below a prefix take. `total` is exact, and is the sum of `children` and `rest`.
      required: [total, children, rest, mostChanged, approximate, partial]
      properties:
        total: &usageCounts
          type: object
          required: [keys, bytes, changes]
          properties:
            keys: &usageKeys { type: integer, format: int64, description: Without the directories of v2. }
            bytes: &usageBytes { type: integer, format: int64, description: 'Of the present names and values, before compression.' }
            changes: &usageChanges { type: integer, format: int64, description: Events in the history. }
        children:
          type: array
          description: The largest first. Up to three with many changes follow beyond the limit.
          items:
            type: object
            required: [prefix, dir, keys, bytes, changes]
            properties:
              prefix: &usagePrefix { type: string, description: 'At most 1024 bytes of the name. If it is not UTF-8, it has escapes such as `\xff`.' }
              prefixBase64: &usageRaw { type: string, format: byte, description: Only if the name is not UTF-8. }
              dir: { type: boolean, description: Whether it stands for the keys below it. }
              keys: *usageKeys
              bytes: *usageBytes
              changes: *usageChanges
        rest: *usageCounts
        mostChanged:
          type: array
          description: Up to five keys of any depth. If over 10,000 keys have changed, their counts may be too low.
          items:
            type: object
            required: [prefix, changes]
            properties: { prefix: *usagePrefix, prefixBase64: *usageRaw, changes: *usageChanges }
        approximate: { type: boolean, description: 'There are over 10,000 children, so a part of a listed child may be in `rest`.' }
        partial: { type: boolean, description: The caller may read only some of the keys that can have the prefix. }
    Traffic:
      type: object
      description: The load during a sample, as totals.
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
              error: { type: string, description: Why the clients of this member are missing. }
              requests: &trafficRequests { type: integer, format: int64 }
              bytes: &trafficBytes { type: integer, format: int64, description: 'Of requests, responses and events, without headers.' }
              seconds: &trafficSeconds { type: number, description: 'The durations of the requests, except those that wait, as for an event or a lock.' }
              watches: &trafficWatches { type: integer, format: int64, description: The watches and other waiting requests that were open at the end. }
        rows:
          type: array
          description: >-
            The heaviest first. Light rows are merged under a shorter prefix, and then under the address, user and operation `*`.
            Each request counts in one row.
          items:
            type: object
            required: [user, address, operation, prefix, requests, bytes, seconds, watches]
            properties:
              user: { type: string, description: Empty without a user. }
              address: { type: string, description: 'An IP address, or `CLIENT via PROXY`. The client is then taken from `X-Forwarded-For`, unverified.' }
              operation: { type: string, description: Such as `GET /v2/keys` or `KV/Range`. }
              prefix: { type: string, description: A key or the beginning of several. A batch or a transaction counts under its first key. }
              requests: *trafficRequests
              bytes: *trafficBytes
              seconds: *trafficSeconds
              watches: *trafficWatches
    ClusterReport:
      type: object
      required: [self, time, quorum, members, groups, findings]
      properties:
        self: { type: string, description: The id of the member that reports. }
        time: { type: string, format: date-time, description: 'When it asked the members, by its clock.' }
        quorum:
          type: object
          required: [ok, voters, reachable]
          properties:
            ok: { type: boolean, description: Whether it reaches a quorum of every group. }
            reason: { type: string, description: Why not. }
            voters: { type: integer, description: Members that have started and are no learners. }
            reachable: { type: integer, description: Those of them that it reaches. }
        members:
          type: array
          description: Sorted by name.
          items:
            type: object
            required: [id, name, peerURLs, clientURLs, state]
            properties:
              id: { type: string }
              name: { type: string }
              peerURLs: { type: array, items: { type: string } }
              clientURLs: { type: array, items: { type: string } }
              isLearner: { type: boolean }
              state: { type: string, description: '`ready`, `unready`, `reachable` (an older release), `unreachable` or `unstarted`. More may be added.' }
              reason: { type: string, description: Why it is not ready. }
              figures: { $ref: '#/components/schemas/MemberFigures' }
        groups:
          type: array
          items:
            type: object
            required: [name, leader, term, voters]
            properties:
              name: { type: string, description: 'The number of a key group, `flat` for the keys of v3, or `meta`.' }
              leader: { type: string, description: 'A member''s id, or empty if none is known.' }
              term: { type: integer, format: int64 }
              voters: { type: array, items: { type: string } }
        upgrade: { $ref: '#/components/schemas/UpgradeStats' }
        findings:
          type: array
          description: Those of `witanctl doctor`, the most severe first.
          items:
            type: object
            required: [severity, what, advice]
            properties:
              severity: { type: string, description: '`problem`, `warning` or `note`.' }
              what: { type: string }
              advice: { type: string }
    MemberFigures:
      type: object
      description: What a member says about itself. Missing if it has not answered.
      required: [version, startTime, index, lag, sizeBytes, memoryBytes, diskBytes, diskFreeBytes, certificates, traffic]
      properties:
        version: { type: string }
        startTime: { type: string, format: date-time }
        index: { type: integer, format: int64 }
        lag: { type: integer, format: int64, description: Log entries behind the most advanced replicas. Members are not asked at exactly the same time. }
        sizeBytes: { type: integer, format: int64, description: Disk space of the stores and the raft log. }
        memoryBytes: { type: integer, format: int64 }
        diskBytes: { type: integer, format: int64 }
        diskFreeBytes: { type: integer, format: int64 }
        v3:
          type: object
          description: Missing until the cluster serves the v3 API.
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
              soon: { type: boolean, description: Whether the log warns of it. }
              renews: { type: boolean, description: Whether the member renews it by itself. }
        backup:
          type: object
          description: Missing if the member makes no scheduled backups.
          required: [intervalSeconds, failures]
          properties:
            last: { type: string, format: date-time, description: Missing if no good backup is known. }
            intervalSeconds: { type: number }
            failures: { type: integer, format: int64 }
        archive:
          type: object
          description: Missing unless the member has `--backup-continuous`.
          required: [ageSeconds, late, failures]
          properties:
            ageSeconds: { type: number, description: The time whose writes would be lost with all machines. It is below 10 while all is well. }
            late: { type: boolean, description: Whether the age is above 30 seconds. A finding then gives the cause. }
            failures: { type: integer, format: int64, description: Failed uploads and gaps since `startTime`. }
        traffic:
          type: object
          description: Requests for keys and leases since `startTime`, without those that wait on purpose.
          required: [reads, writes, failed, latency]
          properties:
            reads: { type: integer, format: int64 }
            writes: { type: integer, format: int64 }
            failed: { type: integer, format: int64, description: Those of both that ended with an error of the server. }
            latency:
              type: array
              description: A cumulative histogram, in ascending order. The slowest requests are in no bucket.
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
      description: "The cluster's version, which says what members may store and send. A member that sends none supports version 1."
      required: [clusterVersion, supported, offered, directory, waitsFor]
      properties:
        clusterVersion: { type: integer }
        supported: { type: integer, description: "The newest version that this member's binary knows." }
        offered: { type: integer, description: The newest version that its `--max-cluster-version` allows. }
        directory: { type: integer, description: The version that a binary must support to open its data directory. }
        waitsFor:
          type: array
          description: The members that keep the cluster below `supported`.
          items: { $ref: '#/components/schemas/UpgradeWait' }
    UpgradeWait:
      type: object
      required: [id, name, reason]
      properties:
        id: { type: string }
        name: { type: string }
        reason: { type: string, description: '`older-binary`, `held`, `unreachable` or `starting`. More may be added.' }
    FlatKey:
      type: object
      description: A key of the flat key space, or a change of one. A key or value that is not UTF-8 comes under the name with `Base64`.
      required: [modRevision]
      properties:
        type: { type: string, enum: [put, delete], description: Only in an event. A delete has only the key and `modRevision`. }
        key: { type: string }
        keyBase64: { type: string, format: byte }
        value: { type: string }
        valueBase64: { type: string, format: byte }
        createRevision: { type: integer, format: int64 }
        modRevision: { type: integer, format: int64 }
        version: { type: integer, format: int64 }
        lease: { type: string }
        ttl: { type: integer, format: int64, description: 'After a PUT with `ttl`, the seconds that were granted. With `leases`, those that are left.' }
    FlatSubPrefix:
      type: object
      description: The common beginning of keys, which ends with the `delimiter`.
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
        next: { type: string, description: 'The query of the next page, as in `Link`.' }
    V3Error:
      type: object
      properties:
        error: { type: string }
        message: { type: string, description: The same as `error`. }
        code: { type: integer, description: The status code of gRPC. }
    V3StreamError:
      type: object
      description: It ends a stream. `grpc_code` is the same as `code`.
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
        hashedPassword: { type: string, description: A bcrypt hash in base64. It counts if `password` is empty. }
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
