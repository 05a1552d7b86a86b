# Statistics of a text: words, pairs of words, kinds of lines.
/^=head/ { section = $2; sections[section]++ }
/^[ \t]*#/ { comments++ }
match($0, /sub +([A-Za-z_]+)/, parts) { functions[parts[1]] = functions[parts[1]] " " NR }
{
  line = tolower($0)
  gsub(/[^a-z]+/, " ", line)
  count = split(line, words)
  for (i = 1; i <= count; i++) {
    uses[words[i]]++
    if (i > 1) pairs[words[i - 1], words[i]]++
  }
  lengths[int(length($0) / 10)]++
  bytes[section] += length($0)
}
END {
  PROCINFO["sorted_in"] = "@ind_str_asc"
  for (word in uses) printf "%-20s %6d %.4f\n", word, uses[word], uses[word] / NR
  for (pair in pairs) if (pairs[pair] > 20) print pair, pairs[pair]
  for (name in functions) print name functions[name]
  for (name in sections) print name, sections[name], bytes[name]
  for (size in lengths) print size, lengths[size]
  print comments
}
