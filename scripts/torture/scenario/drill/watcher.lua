-- Watches a key through etcd's JSON, and copies it by compare-and-swap.
-- Like APISIX it holds revisions as Lua numbers, which cjson writes with 14 digits.
--
-- usage: luajit watcher.lua HOST:PORT,... INPUT OUTPUT

local cjson = require "cjson"
local http = require "socket.http"
local ltn12 = require "ltn12"
local mime = require "mime"
local socket = require "socket"

http.TIMEOUT = 3

---@type string, string
local input, output = mime.b64(arg[2]), (mime.b64(arg[3]))

---The revision up to which the input is copied, or nil if it must be read again.
---@type number?
local revision

---Sends a request. Any failure raises an error.
---@param member string
---@param path string
---@param request table
---@param sink fun(chunk: string?): any
local function post(member, path, request, sink)
  local body = cjson.encode(request)
  local _, status = http.request {
    method = "POST", url = "http://" .. member .. "/v3/" .. path,
    headers = { ["content-length"] = #body }, source = ltn12.source.string(body), sink = sink,
  }
  assert(status == 200, body .. ": " .. status)
end

---@param member string
---@param path string
---@param request table
---@return table response
local function call(member, path, request)
  local sink, chunks = ltn12.sink.table()
  post(member, path, request, sink)
  return cjson.decode(table.concat(chunks))
end

---@param member string
---@param value string in base64
local function swap(member, value)
  local kvs = call(member, "kv/range", { key = output }).kvs
  local last = kvs and kvs[1].mod_revision or "0"
  local response = call(member, "kv/txn", {
    compare = { { key = output, target = "MOD", mod_revision = tonumber(last) } },
    success = { { request_put = { key = output, value = value } } },
  })
  assert(response.succeeded, "the swap fails at revision " .. last .. ", sent as " .. cjson.encode(tonumber(last)))
end

---Copies changes until the member fails or is silent.
---@param member string
local function follow(member)
  if not revision then
    local list = call(member, "kv/range", { key = input })
    if list.kvs then swap(member, list.kvs[1].value) end
    revision = tonumber(list.header.revision)
  end
  local unread = ""

  ---@param line string
  ---@return string
  local function consume(line)
    local result = assert(cjson.decode(line).result, line)
    if result.compact_revision then revision = nil end
    assert(not result.canceled, line)
    for _, event in ipairs(result.events or {}) do
      swap(member, event.kv.value)
      revision = tonumber(event.kv.mod_revision)
    end
    return ""
  end

  post(member, "watch", { create_request = { key = input, start_revision = revision + 1 } }, function(chunk)
    unread = (unread .. (chunk or "")):gsub("([^\n]+)\n", consume)
    return true
  end)
end

while true do
  for member in arg[1]:gmatch("[^,]+") do
    local _, reason = pcall(follow, member)
    io.stderr:write(member, ": ", tostring(reason), "\n")
    collectgarbage() -- closes the socket of a watch that an error has left
    socket.sleep(0.1)
  end
end
