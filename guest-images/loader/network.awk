# Reads one file with network settings, whose path from the system's top is in the variable 'file'.
# Prints "NAME MAC ADDRESS" for each card that it sets up. ADDRESS is its first one of IPv4, or dhcp. A part that is unknown is "-".
# Only the keys that bind settings to a card count, because labels and the names of files often outlive a card.

function is_card(text) {
  return text ~ /^(eth[0-9]+|en[opsx][0-9a-z]+)$/
}

function set_name(text) {
  if (name == "" && is_card(text)) name = text
}

function set_mac(text) {
  if (mac == "" && match(text, /[0-9a-fA-F][0-9a-fA-F](:[0-9a-fA-F][0-9a-fA-F])+/) && RLENGTH == 17) mac = tolower(substr(text, RSTART, RLENGTH))
}

function set_address(text) {
  if (address !~ /\./ && match(text, /[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+/)) address = substr(text, RSTART, RLENGTH)
}

function set_dhcp() {
  if (address == "") address = "dhcp"
}

function or_dash(text) {
  return text == "" ? "-" : text
}

function end_card() {
  if (!is_off && (name != "" || mac != "" || is_any && address != "")) print or_dash(name), or_dash(mac), or_dash(address)
  name = mac = address = id = ""
  is_off = is_any = 0
}

function read_ifupdown() {
  if ($1 == "iface") {
    end_card()
    set_name($2)
    if ($3 " " $4 == "inet dhcp") set_dhcp()
  } else if ($1 ~ /^(bridge[-_]ports|bond-slaves)$/) set_name($2)
  else if ($1 == "address") set_address($2)
}

# The variable path gets the keys from the top to this line. Without 'match', the key of a card is its name.
function read_netplan(    indent, text, i, path) {
  match($0, /^[ -]*/)
  indent = RLENGTH
  text = substr($0, indent + 1)
  while (depth > 0 && indents[depth] >= indent) depth--
  if (match(text, /^[^ :]+:( |$)/)) {
    keys[++depth] = substr(text, 1, index(text, ":") - 1)
    indents[depth] = indent
    text = substr(text, RLENGTH + 1)
  }
  for (i = 1; i <= depth; i++) path = path "/" keys[i]
  if (keys[3] != id || depth < 3) end_netplan_card()
  if (depth < 3 || keys[2] != "ethernets") return
  id = keys[3]
  sub(/^\/[^\/]*\/[^\/]*\/[^\/]*/, "", path)
  if (path == "/match") is_any = 1
  if (path ~ /^\/match(\/macaddress)?$/) set_mac(text)
  else if (path == "/match/name") set_name(text)
  else if (path ~ /^\/addresses(\/|$)/) set_address($0)
  else if (path == "/dhcp4" && text ~ /^(true|yes)/) set_dhcp()
}

function end_netplan_card() {
  if (!is_any) set_name(id)
  end_card()
}

function read_networkd() {
  if (section key == "[Match]Name") { set_name(value); is_any = value ~ /^e.*\*/ }
  else if (section key ~ /^\[Match\](Permanent)?MACAddress$/) set_mac(value)
  else if (section key ~ /^\[(Network|Address)\]Address$/) set_address(value)
  else if (key == "DHCP" && value ~ /^(yes|true|ipv4)$/) set_dhcp()
}

function read_network_manager() {
  if (section key == "[connection]interface-name") set_name(value)
  else if (section key == "[connection]type") is_any = value ~ /ethernet$/
  else if (section key "=" value == "[connection]autoconnect=false") is_off = 1
  else if (section key ~ /ethernet\]mac-address$/) set_mac(value)
  else if (section key ~ /^\[ipv4\]address(es|1)$/) set_address(value)
  else if (section key "=" value == "[ipv4]method=auto") set_dhcp()
}

function read_ifcfg() {
  if (key == "DEVICE") { set_name(value); id = value }
  else if (key == "HWADDR") set_mac(value)
  else if (key ~ /^IPADDR0?$/) set_address(value)
  else if (key == "BOOTPROTO" && value ~ /^dhcp/) set_dhcp()
  else if (key "=" value ~ /^(ONBOOT=no|STARTMODE=off)$/) is_off = 1
}

{
  sub(/(^|[ \t])#.*|\r$/, "")
  gsub(/["']/, "")
  if (NF == 0) next
  if ($0 ~ /^\[/) section = $1
  key = value = $0
  gsub(/^[ \t]+|[ \t]*=.*/, "", key)
  gsub(/^[^=]*=[ \t]*|[ \t]+$/, "", value)
  if (file ~ /^etc\/network\//) read_ifupdown()
  else if (file ~ /^etc\/netplan\//) read_netplan()
  else if (file ~ /^etc\/systemd\//) read_networkd()
  else if (file ~ /^etc\/NetworkManager\//) read_network_manager()
  else if (file ~ /\/ifcfg-/) read_ifcfg()
  else if (/ATTR.address/) { set_mac($0); end_card() }
}

END {
  if (file ~ /\/ifcfg-/ && id mac == "") set_name(substr(file, index(file, "/ifcfg-") + 7))
  if (file ~ /^etc\/netplan\//) end_netplan_card()
  end_card()
}
