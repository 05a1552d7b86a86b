# Runs a grub.cfg, as far as it decides about the kernel (GRUB's manual, "Shell-like scripting"). See menu.awk.
# Each file becomes tokens: words with their quotes, and ";" after each command. The variable 'at' is the place of the next token.
# Functions with the parameter 'runs' only pass over their tokens if that is 0. Commands for screens and modules succeed and do nothing.

function read_grub_menu(    names, i) {
  MAX_STEPS = 100000
  MAX_DEPTH = 40
  WORD = "^([^] \t\r\n;{}'\"\\\\$]|]|\\\\.|\\$\\{[^}]*\\}|\\$|'[^']*'|\"([^\"\\\\]|\\\\.)*\")+"
  for (i = split("menuentry_id menuentry_options all_video_module default_font_path platform_search_hint timeout_style", names); i > 0; i--)
    variable["feature_" names[i]] = "y"
  variable["grub_platform"] = "pc"
  variable["grub_cpu"] = "x86_64"
  variable["root"] = home
  variable["prefix"] = variable["config_directory"] = "(" home ")" menu_folder()
  run_file(menu)
}

# --- Tokens ---

function add_tokens(file,    text, line) {
  while (tokens < MAX_STEPS && (getline line < file) > 0) {
    text = text line
    if (sub(/\\$/, "", text)) continue
    while (text !~ /^[ \t\r]*(#|$)/) {
      sub(/^[ \t\r]+/, "", text)
      if (!match(text, WORD) && !match(text, /^[;{}]/) || substr(text, RLENGTH + 1, 1) ~ /['"]/ && text !~ /^[;{}]/) break
      token[++tokens] = substr(text, 1, RLENGTH)
      text = substr(text, RLENGTH + 1)
    }
    if (text ~ /^[ \t\r]*(#|$)/) token[++tokens] = ";"
    text = text ~ /^[ \t\r]*(#|$)/ ? "" : text "\n" # a quote continues in the next line
  }
  close(file)
  token[++tokens] = ""
}

function value_of(name) {
  gsub(/[${}]/, "", name)
  return name == "?" ? status : variable[name]
}

# Expands a line of loader/entries, as the command blscfg does.
function with_variables(text,    done) {
  while (ARGV[2] == "grub" && match(text, /\\.|\$(\{[^}]*\}|[A-Za-z0-9_]+)/)) {
    done = done substr(text, 1, RSTART - 1) (substr(text, RSTART, 1) == "$" ? value_of(substr(text, RSTART, RLENGTH)) : substr(text, RSTART + 1, 1))
    text = substr(text, RSTART + RLENGTH)
  }
  return done text
}

# Appends the words that a token becomes to an array, whose element 0 counts them. Blanks in a variable separate words, except in quotes.
function expand(text, words,    is_quoted, has_word, done, piece, part, parts, i) {
  for (; text != ""; text = substr(text, length(piece) + 1)) {
    if (!(!is_quoted && match(text, /^'[^']*'/)) && !match(text, /^(\\.|\$(\{[^}]*\}|[A-Za-z0-9_]+|\?)|[^\\$"']+)/)) RLENGTH = 1
    piece = substr(text, 1, RLENGTH)
    if (piece ~ /^\$./ && !is_quoted) {
      parts = split(value_of(piece), part, /[ \t\n]+/)
      for (i = 1; i <= parts; i++) {
        if (i > 1 && has_word) words[++words[0]] = done
        done = (i > 1 ? "" : done) part[i]
        has_word = done != "" || has_word && i == 1
      }
      continue
    }
    has_word = 1
    if (piece == "\"") is_quoted = !is_quoted
    else if (piece ~ /^\$./) done = done value_of(piece)
    else if (piece ~ /^'./) done = done substr(piece, 2, length(piece) - 2)
    else done = done (piece ~ /^\\/ && (!is_quoted || piece ~ /^.["$\\]/) ? substr(piece, 2) : piece)
  }
  if (has_word) words[++words[0]] = done
}

function read_words(runs, words) {
  for (words[0] = 0; token[at] !~ /^[;{}]?$/; at++) if (runs) expand(token[at], words)
}

# --- Statements ---

function run_file(file,    start) {
  start = tokens + 1
  if (file != "") add_tokens(file)
  if (file != "") run_from(start)
}

function run_from(start,    back) {
  back = at
  at = start
  block(1)
  has_returned = 0
  at = back
}

# Runs statements up to the word that ends them, and returns that word.
function block(runs) {
  if (++depth > MAX_DEPTH) exit
  while (token[at] !~ /^(then|elif|else|fi|do|done|})?$/) {
    if (++steps > MAX_STEPS) exit
    if (token[at] == ";") at++
    else statement(runs && !has_returned, token[at])
  }
  depth--
  return token[at] == "" ? "" : token[at++]
}

function statement(runs, first,    words) {
  if (first == "if") return conditional(runs)
  if (first == "while" || first == "until") return loop(runs, first == "while")
  if (first == "for") return for_loop(runs)
  read_words(runs, words)
  if (token[at] == "}" || token[at] != "{" && first != "function") return runs && words[0] > 0 && command(words)
  while (token[at] == ";") at++
  at++
  if (runs && first == "function") functions[words[2]] = at
  if (runs && first == "menuentry") body[add_entry(submenu_titles title_of(words), keys_of(words))] = at
  if (runs && first == "submenu") submenu(words)
  else block(0)
}

function conditional(runs,    ending, is_taken) {
  at++
  for (ending = "elif"; ending == "elif"; runs = runs && !is_taken) {
    block(runs)
    is_taken = runs && status == 0
    ending = block(is_taken)
  }
  if (ending == "else") block(runs)
}

function loop(runs, on_success,    start) {
  start = ++at
  do {
    at = start
    block(runs)
    runs = runs && !has_returned && (status == 0) == on_success
    block(runs)
  } while (runs && ++steps <= MAX_STEPS)
}

function for_loop(runs,    words, start, i) {
  read_words(runs, words)
  block(0)
  start = at
  for (i = 4; i <= words[0]; i++) {
    variable[words[2]] = words[i]
    run_from(start)
  }
  block(0)
}

# --- Entries ---

# The value of an option such as --id ID or --id=ID.
function option(words, names,    i) {
  for (i = 2; i <= words[0]; i++) {
    if (words[i] ~ "^(" names ")$") return words[i + 1]
    if (words[i] ~ "^(" names ")=") return substr(words[i], index(words[i], "=") + 1)
  }
  return ""
}

function title_of(words,    i) {
  for (i = 2; words[i] ~ /^--/; i++) if (words[i] ~ /^--(class|users|hotkey|id)$/) i++
  return words[i]
}

function keys_of(words) {
  return submenu_keys key_of(siblings++, title_of(words), option(words, "--id"))
}

# GRUB would run a submenu only when it is opened, so what that sets must not choose the entry.
function submenu(words,    keys, titles, count, usual, root) {
  keys = submenu_keys; titles = submenu_titles; usual = variable["default"]; root = variable["root"]
  submenu_keys = keys_of(words)
  submenu_titles = titles title_of(words) " > "
  count = siblings
  siblings = 0
  block(1)
  submenu_keys = keys; submenu_titles = titles; siblings = count; variable["default"] = usual; variable["root"] = root
}

function run_grub_entry(i,    level, name, k) {
  variable["chosen"] = ""
  for (k = split(key[i], level, "\n") - 1; k > 0; k--) {
    split(level[k], name, SUBSEP)
    variable["chosen"] = (name[4] != "" ? name[4] : name[3]) (variable["chosen"] == "" ? "" : ">" variable["chosen"])
  }
  run_from(body[i])
}

# --- Commands ---

function command(words,    name, i) {
  name = words[1]
  status = 0
  if (name in functions) {
    for (i = 1; i <= 9; i++) variable[i] = words[i + 1]
    run_from(functions[name])
  } else if (name ~ /^[A-Za-z_][A-Za-z0-9_]*=/ || name == "set") {
    name = words[name == "set" ? 2 : 1]
    variable[substr(name, 1, index(name, "=") - 1)] = substr(name, index(name, "=") + 1)
  } else if (name == "unset") variable[words[2]] = ""
  else if (name == "return") { status = words[2] + 0; has_returned = 1 }
  else if (name == "false") status = 1
  else if (name == "[" || name == "test") status = !holds(words, words[0] - (name == "["))
  else if (name ~ /^(source|\.|configfile)$/) run_file(grub_file(words[2], "-f"))
  else if (name ~ /^search/) search(words)
  else if (name == "probe") probe(words)
  else if (name == "load_env") load_variables(words)
  else if (name == "save_env") save_variables(words)
  else if (name == "blscfg") add_grub_entry_files()
  else if (name ~ /^linux(16|efi)?$/) set_kernel(words)
  else if (name == "chainloader" && words[2] ~ /\/EFI\/Linux\//) kernel = grub_boot_file(words[2])
  else if (name ~ /^initrd(16|efi)?$/) for (i = 2; i <= words[0]; i++) initrds = initrds "initrd " grub_boot_file(words[i]) "\n"
}

# Our name for the device of a path such as (hd0,gpt2)/file, (lvm/vg-root)/file or /file.
function device_of(path,    name) {
  name = match(path, /^\([^)]*\)/) ? substr(path, 2, RLENGTH - 2) : variable["root"]
  gsub(/[()]/, "", name)
  sub(/^hd[0-9]+,?[a-z]*/, ENVIRON["DISK"], name)
  sub(/^lvm\//, "", name)
  return name
}

function without_device(path) {
  sub(/^(\([^)]*\))?\/*/, "", path)
  return path
}

function grub_file(path, test) {
  return on_device(device_of(path), without_device(path), test)
}

function grub_boot_file(path) {
  return boot_file(device_of(path), without_device(path))
}

function set_kernel(words,    i) {
  kernel = grub_boot_file(words[2])
  initrds = ""
  options = "BOOT_IMAGE=/" without_device(words[2])
  for (i = 3; i <= words[0]; i++) options = options " " (words[i] ~ / / ? "\"" words[i] "\"" : words[i])
}

# The command test, without parentheses. Its operator -a binds more tightly than -o.
function holds(words, last,    i, any, all, is_negated, result) {
  all = 1
  for (i = 2; i <= last; i++) {
    if (i + 2 <= last && words[i + 1] ~ /^(==?|!=|-(eq|ne|lt|le|gt|ge))$/) {
      result = compares(words[i], words[i + 1], words[i + 2])
      i += 2
    } else if (words[i] ~ /^(!|-a|-o)$/) {
      is_negated = words[i] == "!"
      if (words[i] == "-o") { any = any || all; all = 1 }
      continue
    } else if (words[i] ~ /^-[nz]$/) result = (i == last || words[i + 1] == "") == (words[i++] == "-z")
    else if (words[i] ~ /^-[defs]$/ && i < last) { result = grub_file(words[i + 1], words[i]) != ""; i++ }
    else result = words[i] != ""
    all = all && result != is_negated
    is_negated = 0
  }
  return last >= 2 && (any || all)
}

function compares(left, operator, right) {
  if (operator ~ /=/) return (left "" == right "") == (operator != "!=")
  return left + 0 < right + 0 ? operator ~ /ne|l./ : left + 0 > right + 0 ? operator ~ /ne|g./ : operator ~ /eq|le|ge/
}

# The words of a command that are no options, counted by element 0.
function operands(words, found,    i) {
  for (i = 2; i <= words[0]; i++) {
    if (words[i] ~ /^(--hint[a-z0-9-]*|-h)$/) i++
    else if (words[i] !~ /^-/) found[++found[0]] = words[i]
  }
}

# It does not matter by what the command searches: a UUID, a label and a path do not resemble each other.
function search(words,    found, target, wanted, i) {
  operands(words, found)
  for (i = 2; i <= words[0]; i++) if (words[i] ~ /^(--set|-s)(=|$)/) target = words[i] ~ /=/ ? option(words, "--set") : found[0] > 1 ? found[1] : "root"
  wanted = words[1] == "search" ? found[found[0]] : found[1]
  if (words[1] != "search") target = found[2]
  status = 1
  for (i = 1; i <= volumes && status; i++) {
    status = !(wanted ~ /^\// ? is("-e", folder[i] wanted) : tolower(wanted) == uuid[i] || wanted == label[i])
    if (!status) variable[target] = device[i]
  }
}

function probe(words,    i) {
  for (i = 1; i <= volumes; i++) if (device[i] == device_of("(" words[words[0]] ")")) variable[option(words, "--set|-s")] = uuid[i]
}

function add_grub_entry_files(    path, i) {
  path = on_device(home, parent(menu_folder()) "/loader/entries", "-d")
  for (i = 1; i <= volumes && path == ""; i++) path = on_device(device[i], "loader/entries", "-d")
  for (i = 1; i <= volumes && path == ""; i++) path = on_device(device[i], "boot/loader/entries", "-d")
  if (path != "") list_entry_files(path, "conf")
  add_listed_entries()
  status = path == ""
}

# --- The file grubenv ---

function variables_file(words,    path) {
  path = option(words, "--file|-f")
  return grub_file(path != "" ? path : variable["prefix"] "/grubenv", "-f")
}

function read_variables(file, into,    line) {
  while (file != "" && (getline line < file) > 0) if (match(line, /^[A-Za-z0-9_]+=/)) into[substr(line, 1, RLENGTH - 1)] = substr(line, RLENGTH + 1)
  close(file)
}

function load_variables(words,    found, name) {
  read_variables(variables_file(words), found)
  for (name in found) variable[name] = found[name]
}

function save_variables(words,    file, i) {
  file = variables_file(words)
  if (saved_file == "") read_variables(saved_file = file, saved)
  for (i = 2; i <= words[0] && file == saved_file; i++) {
    if (words[i] ~ /^[A-Za-z0-9_]+$/ && saved[words[i]] != variable[words[i]]) {
      saved[words[i]] = variable[words[i]]
      has_saved_changes = 1
    }
  }
}

function write_grub_variables(file,    text, name) {
  text = "# GRUB Environment Block\n"
  for (name in saved) text = text name "=" saved[name] "\n"
  if (!has_saved_changes || length(text) > 1024) return
  while (length(text) < 1024) text = text "#"
  printf "%s", text >file
  print "variables " saved_file
}
