# cache.sh: sets CACHE to a folder that this user may write to. Sourced.
# A user such as `nobody` has no writable home, and `sudo -E make` leaves root's folders in a user's home.
# Our cache, and those of npm, conda and Go, then move to a private folder in TMPDIR.

is_writable() { mkdir -p "$1" 2>/dev/null && [ -w "$1" ]; }

move_caches() {
  local private=${TMPDIR:-/tmp}/fleet-reload-home-$EUID
  mkdir -m 700 "$private" 2>/dev/null || true
  # We run programs from this folder, and another user may have created it first.
  if [ -L "$private" ] || [ ! -O "$private" ]; then
    echo "No cache can be created in $HOME, and $private is not your own folder. Set HOME to a folder that you may write to." >&2
    exit 2
  fi
  # A home that can be read stays: it may have a kubeconfig, or the address of a mirror.
  [ -r "$HOME" ] || HOME=$private
  is_writable "${XDG_CACHE_HOME:-$HOME/.cache}/fleet-reload" || export XDG_CACHE_HOME=$private/.cache
  is_writable "${XDG_STATE_HOME:-$HOME/.local/state}/fleet-reload" || export XDG_STATE_HOME=$private/.local/state
  export npm_config_cache=$private/.npm GOPATH=$private/go MAMBA_ROOT_PREFIX=$private/conda CONDA_PKGS_DIRS=$private/conda/pkgs
}

export HOME=${HOME:-~}
if [ ! -w "$HOME" ] || ! is_writable "${XDG_CACHE_HOME:-$HOME/.cache}/fleet-reload"; then move_caches; fi
# shellcheck disable=SC2034 # the scripts that source this file read it
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/fleet-reload
