# Prints the input of report.jq: as many orders as the variable 'orders' says, one JSON object a line.
function below(limit) {
  seed = (seed * 69069 + 1) % 4294967296
  return int(seed / 65536) % limit
}
BEGIN {
  split("open paid shipped returned", states)
  for (id = 0; id < orders; id++) {
    printf "{\"id\":%d,\"customer\":\"user%d@shop%d.example\",\"state\":\"%s\",\"date\":\"2025-%02d-%02d\",\"items\":[",
      id, below(500), below(4), states[1 + below(4)], 1 + below(12), 1 + below(28)
    for (left = below(4); left >= 0; left--)
      printf "{\"article\":\"A-%d\",\"count\":%d,\"cents\":%d}%s", below(900), 1 + below(5), below(9000), left ? "," : "]}\n"
  }
}
