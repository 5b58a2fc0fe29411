import { COMMANDS, GROUPS } from './commands/index.ts';
import { commandHelp, flagsOf, groupHelp } from './help.ts';

const ALL = [...COMMANDS, ...GROUPS];
const FIRST_WORDS = [...new Set(ALL.map(({ name }) => name.replace(/ .*/, '')))].join('|');

const helpTexts = (program: string): readonly string[] => [
  ...COMMANDS.map((command) => commandHelp(program, command)),
  ...GROUPS.map((group) => groupHelp(program, group, [])),
];

it.each([
  ['coffer', 'vault'],
  ['vault', 'coffer'],
])('the help of %s has no command line of %s', (program, other) => {
  const commandLine = new RegExp(`(?<![\\w./=-])${other}\\s+(${FIRST_WORDS})\\b.*`, 'g');
  expect(helpTexts(program).flatMap((text) => text.match(commandLine) ?? [])).toEqual([]);
});

it("lists a command's own options first, and the HTTP options last", () => {
  const orders = helpTexts('coffer').map((text) => text.match(/^\w+(?= Options:$)/gm)?.join(' ') ?? '');
  expect(orders).toContain('Command Output HTTP');
  expect(orders.filter((order) => !/^(Command ?)?(Output ?)?(HTTP)?$/.test(order))).toEqual([]);
});

it('no flag of a command has the name of a global flag, or of another of its own', () => {
  const repeated = COMMANDS.flatMap((command) => {
    const names = flagsOf(command).flatMap(({ name, aliases = [] }) => [name, ...aliases]);
    // These are taken from the command line before the command is known.
    const taken = ['h', 'help', ...(command.output || command.ownFormats ? [] : ['format'])];
    const repeats = names.filter((name, index) => taken.includes(name) || names.indexOf(name) !== index);
    return repeats.map((name) => `${command.name} -${name}`);
  });
  expect(repeated).toEqual([]);
});
