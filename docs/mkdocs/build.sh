# `./kvorum docs`: builds or serves the manual with MkDocs. Sourced by the launcher.

# shellcheck source=e2e/tools.sh
. "$root/e2e/tools.sh"

build_docs() {
  local venv arguments
  case $* in
    '') arguments=(build --strict) ;;
    --serve) arguments=(serve --livereload) ;;
    *) fail "unknown argument $*; see ./kvorum docs --help" ;;
  esac
  get_venv mkdocs "$root/docs/requirements.txt" || fail 'cannot install MkDocs; see the errors above'
  PYTHONPYCACHEPREFIX=$venv/bytecode exec "$venv/bin/python" -m mkdocs "${arguments[@]}" --config-file "$root/mkdocs.yml"
}
