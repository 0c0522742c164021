-- Calls every function of the library ARGV[1] with good and bad arguments, and returns the distinct outcomes.
local library = ARGV[1] == '_G' and _G or _G[ARGV[1]]
local skipped = {setfenv = true, setmetatable = true, rawset = true, collectgarbage = true, gcinfo = true, yield = true}
local names, outcomes, seen = {}, {}, {}
for name, value in pairs(library) do
  if type(value) == 'function' and not skipped[name] then names[#names + 1] = name end
end
table.sort(names)
for _, name in ipairs(names) do
  for _, arguments in ipairs({{}, {true}, {'x'}, {2.5}, {-1}, {{}}, {'x', {}}, {'x', 'y'}, {7, 3}, {{1, 2}, 'x'}, {'x', 1, {}}}) do
    local _, value = pcall(function() return (library[name](unpack(arguments))) end)
    local outcome = name .. ': ' .. tostring(type(value) == 'table' and (rawget(value, 'err') or 'table') or value)
    if not seen[outcome] then outcomes[#outcomes + 1] = outcome end
    seen[outcome] = true
  end
end
redis.call('RPUSH', 'library-outcomes', unpack(outcomes))
return outcomes
