# shellcheck shell=bash disable=SC2034  # image.sh and the scripts in ../linux read the variables
# Builds the layer with the packages of a service.

# build_layer REFRESH PACKAGE...
build_layer() {
  local file refresh=$1
  shift
  IMAGE_KIND=linux IMAGE_PACKAGES=("$@")
  file=$(cache_dir)/services/layers/$({ printf '%s\n' "$@" | sort -u && echo "$IMAGE_ARCH" && cat "$RUNTIME/layer.sh"; } | sha256sum | cut -c 1-32).tar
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
  [[ $IMAGE_ARCH == riscv64 ]] || IMAGE_CACHE=$(image_cache)/$IMAGE_ARCH TOOL_PACKAGES=()
  mkdir -p "$(image_cache)"
  work=$(mktemp -d "$(image_cache)/work.XXXXXX") log=$(image_cache)/tree.log
  remove_at_exit "$work"
  fetch_image_packages "${IMAGE_PACKAGES[@]}"
  cp "$PLAN.asked" "$PLAN" # without the kernel and the tools
  say "unpacking $(wc -l <"$PLAN") packages"
  make_skeleton "$work/tree"
  rmdir "$work/tree/data"
  [[ $IMAGE_ARCH != amd64 ]] || ln -s usr/lib64 "$work/tree/lib64"
  run_logged "$log" unpack_packages "$work/tree" || fail_for_step "unpack the packages" "$log"
  add_accounts "$work/tree/etc"
  add_authorities "$work/tree"
  pack_layer "$work" "$1"
}

# What the install script of ca-certificates would do.
add_authorities() {
  local from=$1/usr/share/ca-certificates/mozilla
  [[ -d $from ]] || return 0
  mkdir -p "$1/etc/ssl/certs"
  find "$from" -name '*.crt' -print0 | LC_ALL=C sort -z | xargs -0 cat >"$1/etc/ssl/certs/ca-certificates.crt"
}
