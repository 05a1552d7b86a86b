# The menus without a script: loader/entries (the Boot Loader Specification), and extlinux. See menu.awk.

# Splits a line into the variables word, in lower case, and rest.
function split_line(line) {
  gsub(/^[ \t]+|[ \t\r]+$/, "", line)
  word = line
  sub(/[ \t].*/, "", word)
  rest = substr(line, length(word) + 1)
  sub(/^[ \t]+/, "", rest)
  word = tolower(word)
}

# Red Hat's entries have variables of GRUB, such as $kernelopts.
function open_plain_entry(i,    path, count, k) {
  kernel = boot_file(entry_device[i], linux[i])
  count = split(with_variables(entry_initrds[i]), path, " ")
  for (k = 1; k <= count; k++) initrds = initrds "initrd " boot_file(entry_device[i], path[k]) "\n"
  options = with_variables(entry_options[i])
  sub(/^ +/, "", options)
}

# --- loader/entries ---

# systemd-boot also has the entries of a second partition, and unified kernel images.
function read_entry_folder(    settings, line, pattern, i) {
  list_entry_files(menu, "conf")
  for (i = 1; i <= volumes && is("-d", parent(parent(menu)) "/EFI"); i++) {
    if (device[i] != home) list_entry_files(folder[i] "/loader/entries", "conf")
    list_entry_files(folder[i] "/EFI/Linux", "efi")
  }
  add_listed_entries()
  settings = parent(menu) "/loader.conf"
  while ((getline line < settings) > 0) {
    split_line(line)
    if (word == "default") pattern = rest
  }
  sub(/\.(conf|efi)$/, "", pattern)
  gsub(/[^-_A-Za-z0-9*]/, ".", pattern)
  gsub(/\*/, ".*", pattern)
  for (i = entries; i >= 1; i--) if (entry_id[i] ~ "^" pattern "$") variable["default"] = entry_id[i]
}

# Returns the sign of the difference of two versions, as RPM does: a number is newer than letters, and a tilde is older than the end.
# A hyphen ends a part of the name, and so is older than a further number.
function compare_versions(a, b,    x, y) {
  while (a b != "") {
    sub(/^[^-0-9A-Za-z~]+/, "", a); sub(/^[^-0-9A-Za-z~]+/, "", b)
    x = match(a, /^([0-9]+|[A-Za-z]+|.)/) ? substr(a, 1, RLENGTH) : ""
    y = match(b, /^([0-9]+|[A-Za-z]+|.)/) ? substr(b, 1, RLENGTH) : ""
    if (age_of(x) != age_of(y)) return age_of(x) - age_of(y)
    if (x ~ /^[0-9]/ ? x + 0 != y + 0 : x "" != y "") return (x ~ /^[0-9]/ ? x + 0 > y + 0 : x "" > y "") ? 1 : -1
    a = substr(a, length(x) + 1); b = substr(b, length(y) + 1)
  }
  return 0
}

function age_of(part) {
  return part == "~" ? 0 : part == "" ? 1 : part == "-" ? 2 : part ~ /^[0-9]/ ? 4 : 3
}

# The name of a file without its ending, and without systemd-boot's count of attempts.
function id_of(file) {
  sub(/.*\//, "", file)
  sub(/(\+[0-9]+(-[0-9]+)?)?\.[A-Za-z]+$/, "", file)
  return file
}

# Whether a file is for a rescue system, or has used up its attempts.
function is_last_resort(file) {
  return id_of(file) ~ /rescue|fallback/ || file ~ /\+0(-[0-9]+)?\.[A-Za-z]+$/
}

function comes_before(file, other) {
  if (is_last_resort(file) != is_last_resort(other)) return is_last_resort(other)
  return compare_versions(id_of(file), id_of(other)) > 0
}

# Adds the files of a folder to the array 'listed', with the newest first.
function list_entry_files(path, ending,    list, name, i) {
  list = "ls " for_shell(path) " 2>/dev/null"
  while (listed_count < MAX_ENTRIES && (list | getline name) > 0) {
    if (tolower(name) !~ "\\." ending "$") continue
    for (i = ++listed_count; i > 1 && comes_before(path "/" name, listed[i - 1]); i--) listed[i] = listed[i - 1]
    listed[i] = path "/" name
  }
  close(list)
}

function add_listed_entries(    i) {
  for (i = 1; i <= listed_count; i++) {
    if (tolower(listed[i]) ~ /\.efi$/) add_image(listed[i])
    else add_entry_file(listed[i], id_of(listed[i]))
  }
  listed_count = 0
}

# A unified kernel image; see the file menus.
function add_image(file,    i) {
  i = add_entry(id_of(file), key_of(siblings++, id_of(file), ""))
  entry_id[i] = id_of(file)
  entry_device[i] = volume_of(file)
  linux[i] = substr(file, index(file, "/EFI/"))
}

function add_entry_file(file, id,    line, value, i) {
  while ((getline line < file) > 0) {
    split_line(line)
    value[word] = word in value && word ~ /^(initrd|options)$/ ? value[word] " " rest : rest
  }
  close(file)
  if (value["linux"] == "") value["linux"] = value["uki"] != "" ? value["uki"] : value["efi"] ~ /\/EFI\/Linux\// ? value["efi"] : ""
  if (value["linux"] == "") return
  if (value["title"] == "") value["title"] = id
  i = add_entry(value["title"] (index(value["title"], value["version"]) || value["version"] == "" ? "" : " " value["version"]),
    submenu_keys key_of(siblings++, value["title"], id))
  entry_id[i] = id
  entry_device[i] = volume_of(file)
  linux[i] = value["linux"]
  entry_initrds[i] = value["initrd"]
  entry_options[i] = value["options"]
}

# --- extlinux ---

# A path from the top of the menu's device. Relative ones begin in the menu's folder.
function extlinux_path(path) {
  return path ~ /^\// ? path : menu_folder() "/" path
}

function add_extlinux_initrds(list,    path, count, k) {
  count = split(list, path, ",")
  for (k = 1; k <= count; k++) entry_initrds[entries] = entry_initrds[entries] " " extlinux_path(path[k])
}

function read_extlinux_file(file, depth,    line) {
  while (depth < 8 && (getline line < file) > 0) {
    split_line(line)
    if (word == "menu") {
      split_line(rest)
      word = word == "include" ? word : "menu " word
    }
    if (word == "include") read_extlinux_file(on_device(home, extlinux_path(rest), "-f"), depth + 1)
    else read_extlinux_line()
  }
  close(file)
}

function read_extlinux_line() {
  if (word == "label") {
    add_entry(rest, key_of("", rest, ""))
    entry_id[entries] = rest
    entry_device[entries] = home
    entry_options[entries] = entry_options[0]
  } else if (word == "default" && rest !~ /\.c32$/ && !has_marked_default) {
    variable["default"] = rest
  } else if (word == "menu default") {
    variable["default"] = entry_id[entries]
    has_marked_default = 1
  } else if (word == "menu label") {
    title[entries] = rest
  } else if ((word == "linux" || word == "kernel") && rest !~ /\.c32$/) {
    linux[entries] = extlinux_path(rest)
  } else if (word == "initrd") {
    add_extlinux_initrds(rest)
  } else if (word == "append") {
    if (match(" " rest, / initrd=[^ ]*/)) add_extlinux_initrds(substr(rest, RSTART + 7, RLENGTH - 8))
    sub(/(^| )initrd=[^ ]*/, "", rest)
    entry_options[entries + 0] = rest
  }
}
