-- Indexes a text, searches it, compresses it with LZW and Huffman codes, and suggests spellings.
local text = assert(io.open(arg[1])):read("a")

local function lines()
  return coroutine.wrap(function()
    local number = 0
    for line in text:gmatch("[^\n]+") do
      number = number + 1
      coroutine.yield(number, line)
    end
  end)
end

local index = setmetatable({}, {__index = function(self, word)
  local entry = {word = word}
  self[word] = entry
  return entry
end})
for number, line in lines() do
  for word in line:lower():gmatch("%a%w+") do table.insert(index[word], number) end
end
local words = {}
for _, entry in pairs(index) do words[#words + 1] = entry end
table.sort(words, function(a, b) return #a > #b or #a == #b and a.word < b.word end)

local function common_lines(a, b)
  local i, j, count = 1, 1, 0
  while a[i] and b[j] do
    if a[i] < b[j] then i = i + 1 elseif a[i] > b[j] then j = j + 1 else i, j, count = i + 1, j + 1, count + 1 end
  end
  return count
end
for i = 1, 25 do
  for j = i + 1, 25 do print(("%s %s %d"):format(words[i].word, words[j].word, common_lines(words[i], words[j]))) end
end

local function distance(a, b)
  local above = {}
  for j = 0, #b do above[j] = j end
  for i = 1, #a do
    local row = {[0] = i}
    for j = 1, #b do
      row[j] = math.min(above[j] + 1, row[j - 1] + 1, above[j - 1] + (a:byte(i) == b:byte(j) and 0 or 1))
    end
    above = row
  end
  return above[#b]
end
for _, wrong in ipairs {"retrun", "pakage", "fucntion", "modlue", "verison"} do
  local best, least = nil, math.huge
  for i = 1, 2000 do
    local edits = distance(wrong, words[i].word)
    if edits < least then best, least = words[i].word, edits end
  end
  print(wrong, best, least)
end

local codes, next_code, prefix, uses = {}, 256, "", {}
for byte = 0, 255 do codes[string.char(byte)] = byte end
for character in text:gmatch(".") do
  local longer = prefix .. character
  if codes[longer] then
    prefix = longer
  else
    uses[codes[prefix]] = (uses[codes[prefix]] or 0) + 1
    codes[longer], next_code, prefix = next_code, next_code + 1, character
  end
end

local Heap = {}
Heap.__index = Heap
function Heap:push(node)
  local at = #self + 1
  while at > 1 and self[at // 2].weight > node.weight do self[at], at = self[at // 2], at // 2 end
  self[at] = node
end
function Heap:pop()
  local top, last, at = self[1], table.remove(self), 1
  while 2 * at <= #self do
    local child = 2 * at
    if child < #self and self[child + 1].weight < self[child].weight then child = child + 1 end
    if self[child].weight >= last.weight then break end
    self[at], at = self[child], child
  end
  if #self > 0 then self[at] = last end
  return top
end
local heap = setmetatable({}, Heap)
for code = 0, next_code do
  if uses[code] then heap:push {weight = uses[code]} end
end
while #heap > 1 do
  local left, right = heap:pop(), heap:pop()
  heap:push {weight = left.weight + right.weight, left, right}
end
local function bits(node, depth)
  return node[1] and bits(node[1], depth + 1) + bits(node[2], depth + 1) or node.weight * depth
end
print(#words, next_code, bits(heap[1], 0))
