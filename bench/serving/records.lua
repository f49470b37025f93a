-- A script for wrk that posts the lines of a file in turn, and prints its results as `name number`.
local requests, sent = {}, 0

function init(arguments)
  for line in io.lines(arguments[1]) do
    table.insert(requests, wrk.format("POST", nil, {["Content-Type"] = "application/json"}, line))
  end
end

function request()
  sent = sent + 1
  return requests[sent % #requests + 1]
end

function done(summary, latency)
  local errors = summary.errors
  print("requests", summary.requests)
  print("rate", summary.requests / summary.duration * 1e6)
  print("p99_ms", latency:percentile(99) / 1e3)
  print("failed", errors.connect + errors.read + errors.write + errors.status + errors.timeout)
end
