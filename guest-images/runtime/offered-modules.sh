# shellcheck shell=bash
# The kernel modules that Linux loads when a container needs them: filters, tunnels, queues and ciphers. They stay compressed.

OFFERED_MODULES=(crypto net/{netfilter,ipv4,ipv6,sched,bridge,8021q,xfrm,key,sctp,unix,netlink}
  drivers/net/{wireguard,vxlan,ipvlan,{dummy,ifb,macvlan}.ko.xz})

# offer_modules KERNEL FOLDER: adds them and what they depend on from the unpacked package, with the lists that modprobe reads.
offer_modules() {
  local from file name
  local -A files=() needs=()
  from=$(find "$1" -type d -path '*/modules/*/kernel' -prune)
  while read -r file; do
    name=${file##*/} name=${name%%.*}
    files[${name//-/_}]=$file
  done < <(find "$from" -name '*.ko*' && find "$2" -name '*.ko')
  while read -r name; do
    offer_module "${name%%.*}" "$2"
  done < <(cd "$from" && find "${OFFERED_MODULES[@]}" -name '*.ko*' -printf '%f\n' | LC_ALL=C sort)
  ln -s . "$2/${KERNEL_PACKAGE#linux-image-}"
}

# offer_module NAME FOLDER: sets needs[NAME] to its file and those of its dependencies. modprobe loads them from the right.
offer_module() {
  local name=${1//-/_} file key value other all=''
  [[ -z ${needs[$name]-} ]] || return 0
  file=${files[$name]}
  [[ $file == "$2"/* ]] || ln "$file" "$2/"
  while IFS='=' read -r -d '' key value; do
    if [[ $key == alias ]]; then
      echo "alias $value $name" >>"$2/modules.alias"
    else
      for other in ${value//,/ }; do
        offer_module "$other" "$2"
        all+=" ${needs[${other//-/_}]}"
      done
    fi
  done < <(xz -dcf "$file" | LC_ALL=C grep -azoE '(alias|depends)=[!-~]*$')
  needs[$name]=${file##*/}$all
  echo "${file##*/}:$all" >>"$2/modules.dep"
}
