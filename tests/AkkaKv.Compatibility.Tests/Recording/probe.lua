-- Runs a command and damaged variants of it. ARGV[1] lists the commands that create its keys, and ARGV[2] is the command, both as JSON.
-- Returns every reply, and counts the error texts in a hash so that they are also part of the state.
local setup, command = cjson.decode(ARGV[1]), cjson.decode(ARGV[2])
local replies, isDirty = {}, true

-- With ARGV[3] the command is a search command, and runs in database 0. Indexes without a colon in their names do not outlive a variant.
local database = ARGV[3] and 0 or 9
local function reset()
  redis.call('SELECT', database)
  if database ~= 0 then return redis.call('FLUSHDB') end
  for _, index in ipairs(redis.call('FT._LIST')) do
    if not index:find(':') then redis.call('FT.DROPINDEX', index) end
  end
end

local function try(variant)
  if isDirty then
    reset()
    for _, step in ipairs(setup) do redis.call(unpack(step)) end
    redis.call('HSET', 'wrongtype', 'f', 1)
    redis.call('SET', 'text', 'abc')
  end
  local reply = redis.pcall(unpack(variant))
  isDirty = type(reply) ~= 'table' or not reply.err
  if not isDirty then
    redis.call('SELECT', 0)
    redis.call('HINCRBY', 'error-texts', reply.err, 1)
    redis.call('SELECT', database)
  end
  replies[#replies + 1] = table.concat(variant, ' ') .. ' => ' .. cjson.encode(reply)
end

try(command)
for i = 2, #command do
  local isKey = command[i]:sub(1, 1) == '@'
  for _, damaged in ipairs(isKey and {'absent', 'wrongtype', 'text'} or {'x', '-1', '0', '9223372036854775807'}) do
    local variant = {unpack(command)}
    variant[i] = damaged
    try(variant)
  end
  try({unpack(command, 1, i - 1)})
end
command[#command + 1] = 'x'
try(command)
reset()
return replies
