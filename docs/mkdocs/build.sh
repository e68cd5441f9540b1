# `./kvorum docs`: builds or serves the manual with MkDocs. Sourced by the launcher.

# shellcheck source=e2e/tools.sh
. "$root/e2e/tools.sh"

# Sets venv to a Python environment in the tool cache. Each version of the requirements has its own.
get_mkdocs() {
  local python=python3 requirements=$root/docs/requirements.txt
  venv=$tool_cache/mkdocs-$(sha256sum <"$requirements" | cut -c1-12)
  [ ! -e "$venv/complete" ] || [ ! -x "$venv/bin/python" ] || return 0
  if ! python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
    get_conda python 'python>=3.11' 'the manual needs Python 3.11 or later, with venv,'
    python=$tool_cache/python/bin/python
    [ -x "$python" ] || exit 1
  fi
  printf 'kvorum: installing MkDocs into %s\n' "$tool_cache" >&2
  "$python" -m venv --clear "$venv"
  "$venv/bin/python" -m pip install -q --disable-pip-version-check --no-compile -r "$requirements" \
    || fail 'cannot install MkDocs; see the errors above'
  touch "$venv/complete"
}

build_docs() {
  local venv arguments
  case $* in
    '') arguments=(build --strict) ;;
    --serve) arguments=(serve --livereload) ;;
    *) fail "unknown argument $*; see ./kvorum docs --help" ;;
  esac
  get_mkdocs
  PYTHONPYCACHEPREFIX=$venv/bytecode exec "$venv/bin/python" -m mkdocs "${arguments[@]}" --config-file "$root/mkdocs.yml"
}
