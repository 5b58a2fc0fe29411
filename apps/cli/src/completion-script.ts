/** What a shell must read so that the program completes its words. */
export function completionScript(shell: string, program: string): string | undefined {
  switch (shell) {
    case 'bash':
      return `complete -C ${program} ${program}`;
    case 'zsh':
      return `autoload -U +X bashcompinit && bashcompinit\ncomplete -o nospace -C ${program} ${program}`;
    case 'fish':
      return `function __complete_${program}\n    set -lx COMP_LINE (commandline -cp)\n    test -z (commandline -ct)\n    and set COMP_LINE "$COMP_LINE "\n    ${program}\nend\ncomplete -f -c ${program} -a "(__complete_${program})"`;
    default:
      return undefined;
  }
}
