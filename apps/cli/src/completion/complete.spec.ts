import { COMMANDS } from '../commands/index.ts';
import { completionScript } from '../completion-script.ts';
import { complete, partialName } from './complete.ts';

const words = (line: string): Promise<readonly string[]> => complete({ COMP_LINE: line });

describe('completion', () => {
  it('offers commands, subcommands and flags that fit what is there', async () => {
    expect(await words('coffer k')).toEqual(['kv']);
    expect(await words('coffer kv me')).toEqual(['metadata']);
    expect(await words('coffer kv metadata ')).toEqual(['delete', 'get', 'patch', 'put']);
    expect(await words('coffer operator raft snapshot ')).toEqual([
      'inspect',
      'release-hold',
      'restore',
      'save',
      'verify',
    ]);
    expect(await words('coffer kv get -fo')).toEqual(['-format']);
    expect(await words('coffer kv get -field=x -mo')).toEqual(['-mount']);
    expect(await words('coffer server -dev-r')).toEqual(['-dev-root-token-id']);
  });

  it('looks only at what stands before the cursor', async () => {
    expect(await complete({ COMP_LINE: 'coffer kv get secret/x', COMP_POINT: '12' })).toEqual(['get']);
  });

  it('offers nothing where nothing fits', async () => {
    expect(await words('coffer nosuch ')).toEqual([]);
    expect(await words('coffer version -nosuch')).toEqual([]);
  });

  it.each([
    ['kv get', '-field x a', 'kv-path'],
    ['kv get', '-mount a', 'kv-mount'],
    ['kv get', '--mount=a', 'kv-mount'],
    ['kv get', '-field a', undefined],
    ['kv get', '-adress=x a', undefined],
    ['kv get', 'x a', undefined],
    ['kv put', 'x a', undefined],
    ['kv copy', 'x a', 'kv-path'],
    ['token create', '-policy=x -policy=a', 'policy'],
  ])('takes the last word of "%s %s" for %s', (name, line, kind) => {
    const typed = line.split(' ');
    const found = COMMANDS.filter((command) => command.name === name).map((command) =>
      partialName(command, typed.slice(0, -1), typed.at(-1) ?? ''),
    );
    expect(found).toEqual([kind && expect.objectContaining({ kind, text: 'a' })]);
  });

  it('is declared by each kv command that takes a path', () => {
    const undeclared = COMMANDS.filter((command) => command.name.startsWith('kv ') && !command.completes);
    expect(undeclared.map(({ name }) => name)).toEqual(['kv leaks', 'kv rotation list', 'kv search']);
  });

  it('has a script for each shell, and for no other', () => {
    for (const shell of ['bash', 'zsh', 'fish']) expect(completionScript(shell, 'coffer')).toContain('coffer');
    expect(completionScript('tcsh', 'coffer')).toBeUndefined();
  });
});
