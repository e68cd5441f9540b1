# shellcheck shell=bash disable=SC2154
# Finds the Maven modules that a name or a change stands for. Sourced by test.sh.

all_modules() {
  sed -n 's,^ *<module>\(.*\)</module>$,\1,p' "$root/pom.xml"
}

# Prints the module in the directory $1, or else the modules below it. Fails if there is none.
modules_in() {
  local directory=${1#./}
  all_modules | grep -Fx "${directory%/}" || all_modules | awk -v prefix="${directory%/}/" 'index($0, prefix) == 1' | grep .
}

# Prints the innermost module that has the file $1, if any.
module_of() {
  all_modules | awk -v file="$1" 'index(file, $0 "/") == 1 && length($0) > length(found) { found = $0 } END { if (found) print found }'
}

# Prints the modules whose tests may notice what differs from the revision $1, with what is not committed.
touched_modules() {
  local base files file module used=()
  base=$(git -C "$root" merge-base "$1" HEAD) || return
  files=$(git -C "$root" diff -z --name-only --no-renames "$base" | tr '\0' '\n' && git -C "$root" ls-files -o --exclude-standard) || return
  {
    while IFS= read -r file; do
      module=$(module_of "$file")
      if [ -z "$file" ]; then
        continue
      elif [[ $file == *.md ]]; then
        modules_that_mention "${file##*/}"
      elif [ -z "$module" ]; then
        all_modules
      elif [[ $file == "$module"/src/test/* ]]; then
        printf '%s\n' "$module"
      else
        used+=("$module")
      fi
    done <<<"$files"
    with_dependents "${used[@]}"
  } | sort -u
}

# Tests generate some pages, and follow others.
modules_that_mention() {
  local file
  while IFS= read -r file; do
    module_of "$file"
  done < <(git -C "$root" grep --untracked -lF "$1" -- '*.java')
}

# Prints these modules, and all that depend on them. packaging/dist only assembles the programs, so it passes no change on:
# a module that runs a program depends on that program's module too.
with_dependents() {
  local module poms=()
  while IFS= read -r module; do
    poms+=("$module/pom.xml")
  done < <(all_modules)
  cd "$root" && awk -F '[<>]' -v changed="$*" '
    FNR == 1 { module = FILENAME; sub("/pom.xml$", "", module) }
    /^  <artifactId>/ { directory[$3] = module }
    /^      <artifactId>/ && ours && module != "packaging/dist" { needs[module, $3] }
    { ours = /<groupId>io\.kvorum</ }
    END {
      for (count = split(changed, queue, " "); count; ) {
        module = queue[count--]
        if (seen[module]++) continue
        print module
        for (edge in needs) {
          split(edge, ends, SUBSEP)
          if (directory[ends[2]] == module) queue[++count] = ends[1]
        }
      }
    }' "${poms[@]}"
}
