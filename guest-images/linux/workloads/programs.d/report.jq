# A sales report from the orders of orders.awk.
def total: [.items[] | .count * .cents] | add;
(group_by(.customer) | map({customer: .[0].customer, orders: length, cents: map(total) | add}) | sort_by(-.cents)[:100]),
(reduce (.[] | select(.state != "returned") | .items[]) as $item ({}; .[$item.article] += $item.count) | to_entries | sort_by(.value)),
(map({month: .date[:7], shop: (.customer | split("@")[1])}) | group_by(.) | map("\(.[0].month) \(.[0].shop): \(length)")),
(.[] | select(.customer | test("^user[0-9]*7@")) | del(.items[1:]) | .state |= ascii_upcase | tojson | @base64)
