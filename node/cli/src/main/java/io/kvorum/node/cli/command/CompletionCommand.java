package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/// `completion`: generates a shell completion script for `kvorum ctl`.
///
/// Each script follows the words typed so far to a command path, and offers the subcommands and
/// flags that a table lists for that path.
public final class CompletionCommand {

  private static final String SHELLS = "bash, zsh, fish or powershell";

  private static final Script BASH =
      new Script(
          "    '%s') next='%s' ;;\n",
          " | ",
          """
          _kvorum_ctl() {
            [ "${COMP_WORDS[1]}" = ctl ] || return
            local current=${COMP_WORDS[COMP_CWORD]} at='' next='' word
            for word in "${COMP_WORDS[@]:2:COMP_CWORD-2}"; do
              case "$at $word" in
                STEPS) at=${at:+$at }$word ;;
              esac
            done
            case $at in
          CASES  esac
            case $current in -*) next+=' GLOBALS' ;; esac
            COMPREPLY=($(compgen -W "$next" -- "$current"))
          }
          complete -o default -F _kvorum_ctl kvorum ./kvorum
          """);

  private static final Script FISH =
      new Script(
          "    case '%s'\n      printf '%%s\\n' %s\n",
          " ",
          """
          function __kvorum_ctl
            set -l words (commandline -opc)
            test (count $words) -ge 2; and test "$words[2]" = ctl; or return
            set -e words[1..2]
            set -l at ''
            for word in $words
              if contains -- "$at $word" STEPS
                set at (string trim -- "$at $word")
              end
            end
            switch "$at"
          CASES  end
            printf '%s\\n' GLOBALS
          end
          complete -c kvorum -f -a '(__kvorum_ctl)'
          """);

  private static final Script POWERSHELL =
      new Script(
          "    '%s' = '%s'\n",
          ", ",
          """
          Register-ArgumentCompleter -Native -CommandName kvorum, ./kvorum -ScriptBlock {
            param($current, $line, $position)
            $words = @($line.CommandElements | ForEach-Object { $_.ToString() })
            if ($words.Count -lt 2 -or $words[1] -cne 'ctl') { return }
            $steps = @(STEPS)
            $next = @{
          CASES  }
            $at = ''
            foreach ($word in ($words | Select-Object -Skip 2)) {
              if ($steps -ccontains "$at $word") { $at = "$at $word".Trim() }
            }
            $offered = @($next[$at] -split ' ')
            if ($current.StartsWith('-')) { $offered += 'GLOBALS' -split ' ' }
            $offered | Where-Object { $_.StartsWith($current) } | ForEach-Object {
              [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
            }
          }
          """);

  private CompletionCommand() {}

  /// Defines the command. `commands` supplies all commands, which include this one.
  public static Subcommand of(Supplier<List<Subcommand>> commands) {
    return Subcommand.of(
            "completion SHELL",
            "print a shell completion script",
            invocation -> run(invocation, next(commands.get())))
        .withDetails(
            """
            SHELL is bash, zsh, fish or powershell. To load the script in the current shell:
              bash, zsh   source <(./kvorum ctl completion bash)
              fish        ./kvorum ctl completion fish | source
              powershell  ./kvorum ctl completion powershell | Out-String | Invoke-Expression
            """);
  }

  private static void run(Invocation invocation, Map<String, Set<String>> next)
      throws ClientFailure, IOException {
    invocation.requireArguments(1, "completion needs one argument: " + SHELLS);
    String script =
        switch (invocation.argument(0)) {
          case "bash" -> BASH.render(next);
          case "zsh" -> "autoload -U +X bashcompinit && bashcompinit\n" + BASH.render(next);
          case "fish" -> FISH.render(next);
          case "powershell" -> POWERSHELL.render(next);
          case String shell ->
              throw ClientFailure.badArguments(
                  "no completion for " + GoText.quote(shell) + ": " + SHELLS);
        };
    invocation.console().output().text(script);
  }

  /// The subcommands and flags of each path.
  private static Map<String, Set<String>> next(List<Subcommand> commands) {
    var next = new TreeMap<String, Set<String>>();
    for (Subcommand command : commands) {
      String at = "";
      for (String word : command.path().split(" ", -1)) {
        next.computeIfAbsent(at, _ -> new TreeSet<>()).add(word);
        at = at.isEmpty() ? word : at + " " + word;
      }
      for (FlagSpec flag : command.flags()) {
        next.computeIfAbsent(at, _ -> new TreeSet<>()).add("--" + flag.name());
      }
    }
    return next;
  }

  /// A shell's script, with the placeholders STEPS, CASES and GLOBALS.
  ///
  /// @param row the format of one of the CASES: a path and what may follow it
  /// @param separator the separator of the STEPS. Each is a path and a subcommand: `'member add'`
  private record Script(String row, String separator, String template) {

    String render(Map<String, Set<String>> next) {
      var cases = new StringBuilder();
      var steps = new StringJoiner(separator);
      next.forEach((at, words) -> {
        cases.append(row.formatted(at, String.join(" ", words)));
        words.stream()
            .filter(word -> !word.startsWith("-"))
            .forEach(word -> steps.add("'" + at + " " + word + "'"));
      });
      var globals = new StringJoiner(" ");
      GlobalFlags.ALL.forEach(flag -> globals.add("--" + flag.name()));
      return template
          .replace("STEPS", steps.toString())
          .replace("CASES", cases)
          .replace("GLOBALS", globals.toString());
    }
  }
}
