# Reads a boot menu, and chooses an entry. grub.awk and entries.awk have the kinds of menus.
#   awk -f menu.awk -f grub.awk -f entries.awk VOLUMES grub|entries|extlinux|image MENU SAVED
# VOLUMES is described in the file volumes. SAVED gets GRUB's variables if its menu saves some. The environment variable WANTED has
# the operator's choice, and DISK the name of the boot disk. The first word of each line of the output says what it has:
#   entry      the number and the title of each entry, and a star for the chosen one
#   kernel, initrd, options
#              of the chosen entry; no kernel if no entry has one that exists
#   missing    a file that an entry names in vain
#   variables  the file that SAVED is for
#   warning    for the operator

BEGIN {
  MAX_ENTRIES = 500
  read_volumes(ARGV[1])
  menu = ARGV[3]
  home = volume_of(menu)
  if (ARGV[2] == "grub") read_grub_menu()
  if (ARGV[2] == "entries") read_entry_folder()
  if (ARGV[2] == "extlinux") read_extlinux_file(menu, 0)
  if (ARGV[2] == "image") add_image(menu)
  choose()
  if (kernel != "" && saved_file != "") write_grub_variables(ARGV[4])
  exit
}

function read_volumes(file,    line, field) {
  while ((getline line < file) > 0) {
    split(line, field, " ")
    volumes++
    folder[volumes] = field[1]
    device[volumes] = field[2]
    uuid[volumes] = tolower(field[3])
    label[volumes] = field[4]
    gsub(/\\x20/, " ", label[volumes])
  }
}

# The device that has a file.
function volume_of(file,    i) {
  for (i = 1; i <= volumes; i++) if (index(file, folder[i] "/") == 1) return device[i]
}

# The menu's folder, from the top of its device.
function menu_folder(    i) {
  for (i = 1; i <= volumes; i++) if (index(menu, folder[i] "/") == 1) return parent(substr(menu, length(folder[i]) + 1))
}

function parent(path) {
  sub(/\/[^\/]*$/, "", path)
  return path
}

function for_shell(text) {
  gsub(/'/, "'\\''", text)
  return "'" text "'"
}

function is(test, file) {
  return system("test " test " " for_shell(file)) == 0
}

# Where a path of a device is mounted; "" if it does not exist there.
function on_device(name, path, test,    i) {
  for (i = 1; i <= volumes; i++) if (device[i] == name && is(test, folder[i] "/" path)) return folder[i] "/" path
  return ""
}

# A kernel or an initrd. Tools that write menus are often wrong about the device, or about /boot being one of its own.
function boot_file(name, path,    found) {
  sub(/^\/+/, "", path)
  found = on_device(name, path, "-f")
  if (found == "") found = on_device(home, path, "-f")
  if (found == "") found = on_device(home, "boot/" path, "-f")
  if (found == "" && path ~ /^boot\//) found = on_device(home, substr(path, 6), "-f")
  if (found == "") print "missing /" path
  is_complete = is_complete && found != ""
  return found
}

# An entry has a title, and a key on each level of submenus: a line with all the words that select it there.
function add_entry(name, keys) {
  if (entries < MAX_ENTRIES) entries++
  title[entries] = name
  key[entries] = keys
  return entries
}

function key_of(number, name, id) {
  return SUBSEP number SUBSEP name SUBSEP id SUBSEP "\n"
}

# The first entry at a path such as 1>2; 0 if there is none.
function entry_at(path,    step, steps, level, i, k) {
  steps = split(path, step, ">")
  for (i = 1; i <= entries && steps > 0; i++) {
    split(key[i], level, "\n")
    for (k = 1; k <= steps && index(level[k], SUBSEP step[k] SUBSEP); k++) continue
    if (k > steps) return i
  }
  return 0
}

# Sets kernel, initrds and options to those of an entry. Returns whether all its files exist.
function open_entry(i) {
  kernel = initrds = options = ""
  is_complete = 1
  if (i in body) run_grub_entry(i)
  else if (i in linux) open_plain_entry(i)
  if (!is_complete) kernel = ""
  return kernel != ""
}

function wanted_entry(text,    i) {
  if (text ~ /^[0-9]+$/) return text + 0 <= entries ? text + 0 : 0
  for (i = 1; i <= entries; i++) if (index(title[i], text)) return i
  for (i = 1; i <= entries; i++) if (index(key[i] (i in linux ? linux[i] : ""), text)) return i
  return 0
}

# A default that has no kernel gives way to the next entry, because nobody sits at the menu.
function choose(    text, usual, chosen, i) {
  text = ENVIRON["WANTED"]
  usual = entry_at(variable["default"])
  if (usual == 0) usual = 1
  chosen = text == "" || text == "default" ? 0 : wanted_entry(text)
  if (chosen == 0 || !open_entry(chosen)) {
    if (text != "" && text != "default") print "warning no entry with a kernel matches '" text "', so the default starts"
    for (chosen = open_entry(usual) ? usual : 0; chosen == 0 && ++i <= entries;) if (i != usual && open_entry(i)) chosen = i
    if (chosen != usual) print "warning the default entry has no Linux kernel, so another one starts"
  }
  if (kernel == "") return
  for (i = 1; i <= entries; i++) print "entry " i (i == chosen ? " * " : "   ") title[i]
  printf "kernel %s\n%soptions %s\n", kernel, initrds, options
}
