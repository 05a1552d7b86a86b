# shellcheck shell=bash disable=SC2034  # image.sh and the scripts in ../linux read the variables
# Builds what a guest with services needs of Debian: the runtime, which is a small Linux guest that runs containers, and a
# layer with the packages of a service. The Java module 'service' makes the guest of them.

# Of these and their dependencies, the runtime has only RUNTIME_FILES.
RUNTIME_PACKAGES=(crun catatonit nftables util-linux)
RUNTIME_FILES=(usr/bin/{crun,catatonit,flock} usr/sbin/nft
  'usr/lib/*/lib'{m,cap,seccomp,systemd,yajl,nftables,nftnl,mnl,xtables,jansson,gmp,edit,tinfo,bsd,md}'.so.*')

# build_parts_of_service [--refresh] [--package NAME]...: prints the folder of the runtime, then the file of the layer.
build_parts_of_service() {
  local packages refresh
  choose_image linux --name layer --service none "$@"
  packages=("${IMAGE_PACKAGES[@]}") refresh=$IMAGE_REFRESH
  choose_image runtime ${refresh:+--refresh}
  if image_is_wanted; then
    ensure "${IMAGE_NEEDS[@]}"
    lock_images
    if image_is_wanted; then (make_image); fi
  fi
  touch "$IMAGE_FOLDER" # it is in use
  echo "$IMAGE_FOLDER"
  ((${#packages[@]} == 0)) || build_layer "$refresh" "${packages[@]}"
}

# build_layer REFRESH PACKAGE...
build_layer() {
  local file refresh=$1
  shift
  IMAGE_KIND=linux IMAGE_PACKAGES=("$@")
  file=$(cache_dir)/services/layers/$({ printf '%s\n' "$@" | sort -u && cat "$RUNTIME/parts.sh"; } | sha256sum | cut -c 1-32).tar
  if [[ -n $refresh || ! -e $file ]]; then
    ensure "${IMAGE_NEEDS[@]}"
    lock_images
    (make_layer "$file")
  fi
  touch "$file" # it is in use
  echo "$file"
}

make_layer() {
  local work log
  umask 022
  work=$(mktemp -d "$(image_cache)/work.XXXXXX") log=$(image_cache)/tree.log
  remove_at_exit "$work"
  fetch_image_packages "${IMAGE_PACKAGES[@]}"
  cp "$PLAN.asked" "$PLAN" # without the kernel and the tools
  say "unpacking $(wc -l <"$PLAN") packages"
  make_skeleton "$work/tree"
  rmdir "$work/tree/data"
  run_logged "$log" unpack_packages "$work/tree" || fail_for_step "unpack the packages" "$log"
  add_accounts "$work/tree/etc"
  add_authorities "$work/tree"
  mkdir -p "${1%/*}"
  run_logged "$log" tar --create --file="$work/layer" --directory="$work/tree" --sort=name --owner=0 --group=0 --numeric-owner \
    --mtime=@1 . && sync "$work/layer" && mv "$work/layer" "$1" || fail_for_step "pack the packages" "$log"
}

# What the install script of ca-certificates would do.
add_authorities() {
  local from=$1/usr/share/ca-certificates/mozilla
  [[ -d $from ]] || return 0
  mkdir -p "$1/etc/ssl/certs"
  find "$from" -name '*.crt' -print0 | LC_ALL=C sort -z | xargs -0 cat >"$1/etc/ssl/certs/ca-certificates.crt"
}

# add_runtime_files TREE
add_runtime_files() {
  install -m 755 "$RUNTIME"/{supervise,request,copy} "$1/usr/lib/vmft/"
  install -m 644 "$RUNTIME"/{container,data} "$1/usr/lib/vmft/"
  rm -r "$1/usr/lib/vmft/services"
}
