# shellcheck shell=bash disable=SC2154
# Runs each language's linter on the files that are not Java, and its type checker on those that are no tests. Sourced by test.sh.
# It leaves out the files of unlinted.txt, and gets a language's tools only if there is a file for them.

lint_files() (
  local file listed status=0 bash=() go=() python=() typescript=()
  cd "$root" || return
  listed=$(git -c core.quotePath=false ls-files -co --exclude-standard) || fail 'check needs a Git checkout'
  while IFS= read -r file; do
    [ -f "$file" ] || continue
    case $file in
      operator/console/src/main/resources/*) ;; # The bundle is generated.
      *.sh | *.bash) bash+=("$file") ;;
      *.go) go+=("$file") ;;
      *.py) python+=("$file") ;;
      *.ts | *.tsx | *.mts | *.js | *.mjs) typescript+=("$root/$file") ;;
      *) [[ ${file##*/} == *.* ]] || ! head -n 1 "$file" | grep -aqE '^#!.*\b(ba)?sh\b' || bash+=("$file") ;;
    esac
  done < <(grep -vxFf e2e/checks/unlinted.txt <<<"$listed")
  [ ${#bash[@]} = 0 ] || lint_bash "${bash[@]}" || status=1
  [ ${#go[@]} = 0 ] || lint_go "${go[@]}" || status=1
  [ ${#python[@]} = 0 ] || lint_python "${python[@]}" || status=1
  [ ${#typescript[@]} = 0 ] || lint_typescript "${typescript[@]}" || status=1
  return $status
)

# Sets sources to those of the files that are no tests.
keep_sources() {
  local file
  sources=()
  for file; do
    [[ /${file#"$root"/} =~ /tests?/|/test_[^/]*$|[._]test\.[a-z]+$ ]] || sources+=("$file")
  done
}

lint_bash() {
  # shellcheck disable=SC2034
  local debian_tools=(shellcheck:shellcheck)
  get_debian_tools
  shellcheck --external-sources "$@"
}

# Go's tools take whole packages, so what they find in the other files is dropped. Both also check the types.
lint_go() {
  local directory findings
  get_go
  findings=$(
    gofmt -l "$@" 2>&1 | sed 's/$/: is not formatted; run gofmt -w/'
    dirname "$@" | sort -u | while IFS= read -r directory; do
      { go vet -C "$directory" .; (cd "$directory" && go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 .); } 2>&1 \
        | grep -vE '^(#|go: downloading |exit status )' | sed -E "s,^(\./)?([^/: ]+\.go:),$directory/\2,"
    done | awk -F : 'NR == FNR { unlinted[$0]; next } !($1 in unlinted)' e2e/checks/unlinted.txt -
  )
  [ -z "$findings" ] || { printf '%s\n' "$findings"; return 1; }
}

lint_python() {
  local venv sources status=0
  get_venv linters "$root/e2e/checks/requirements.txt" || return
  "$venv/bin/ruff" check --quiet --no-cache "$@" || status=1
  keep_sources "$@"
  [ ${#sources[@]} = 0 ] || "$venv/bin/mypy" --strict --follow-imports=silent --ignore-missing-imports --explicit-package-bases \
    --no-error-summary --cache-dir="$root/target/mypy" "${sources[@]}" || status=1
  return $status
}

# The linter is Oxlint, because typescript-eslint does not support TypeScript 7. The console's sources have a tsconfig.json.
lint_typescript() (
  local sources file others=() status=0 web=$root/operator/console/web
  get_languages
  npm ci --prefix "$web" --ignore-scripts --no-audit --no-fund --silent || return
  "$web/node_modules/.bin/oxlint" --deny-warnings "$@" || status=1
  keep_sources "$@"
  for file in "${sources[@]}"; do
    [[ $file == "$web"/src/* || $file == *js ]] || others+=("$file")
  done
  "$web/node_modules/.bin/tsc" --project "$web" || status=1
  [ ${#others[@]} = 0 ] || "$web/node_modules/.bin/tsc" --ignoreConfig --strict --noEmit "${others[@]}" || status=1
  return $status
)
