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
}

# --- loader/entries ---

function read_entry_folder(    settings, line, pattern, i) {
  add_entry_files(menu)
  settings = parent(menu) "/loader.conf"
  while ((getline line < settings) > 0) {
    split_line(line)
    if (word == "default") pattern = rest
  }
  sub(/\.conf$/, "", pattern)
  gsub(/[^-_A-Za-z0-9*]/, ".", pattern)
  gsub(/\*/, ".*", pattern)
  for (i = entries; i >= 1; i--) if (entry_id[i] ~ "^" pattern "$") variable["default"] = entry_id[i]
}

# The newest comes first, and a rescue system last.
function add_entry_files(path,    list, name, names, count, rescue, i) {
  list = "ls " for_shell(path) " | sed -n 's/\\.conf$//p' | sort -rV"
  while ((list | getline name) > 0) names[++count] = name
  close(list)
  for (rescue = 0; rescue <= 1; rescue++)
    for (i = 1; i <= count; i++) if ((names[i] ~ /rescue|fallback/) == rescue) add_entry_file(path "/" names[i] ".conf", names[i])
}

function add_entry_file(file, id,    line, value, i) {
  while ((getline line < file) > 0) {
    split_line(line)
    value[word] = word in value && word ~ /^(initrd|options)$/ ? value[word] " " rest : rest
  }
  close(file)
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
