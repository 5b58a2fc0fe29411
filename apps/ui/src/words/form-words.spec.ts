import { globSync, readFileSync } from 'node:fs';
import { inFormWords } from './form-words.ts';

it.each([
  ['To accept that, use -force.', 'To accept that, use "Force".'],
  [
    'It needs an update: "project create -force" overwrites it.',
    'It needs an update: "Edit" with "Force" overwrites it.',
  ],
  ['Run "project create shop" to apply the settings.', 'Choose "Edit" to apply the settings.'],
  ['To limit that, add -branch.', 'To limit that, add a "Branch".'],
  [
    'check -github-issuer, or choose another -auth-path',
    'check "GitHub issuer or Kubernetes host", or choose another "Auth path"',
  ],
])("words %j by the form's labels", (message, shown) => {
  expect(inFormWords(message)).toBe(shown);
});

it('leaves a whole command as it is, if no form does the same', () => {
  const message = 'Bind a branch first: "project connect -env=prod -github=a/b -branch=main shop".';
  expect(inFormWords(message)).toBe(message);
});

/** The messages that the UI shows as they come. */
const SOURCES = [
  'libs/clients/{import,projects}/src/**/*.ts',
  'libs/core/mounts/src/import-*.ts',
  'libs/formats/secret-files/src/**/*.ts',
  'libs/node/src/snapshots/site-restore.ts',
];

const WHOLE_COMMAND = /"(coffer|project|operator) [^"]+"/g;

it('leaves no flag in the advice that the UI shares with the CLI, except within a whole command', () => {
  const lines = globSync(SOURCES)
    .filter((file) => !/\.(spec|fixture)\.ts$|snippets\.ts$/.test(file))
    .flatMap((file) => readFileSync(file, 'utf8').split('\n'))
    .filter((line) => / -[a-z]{3}/.test(line) && !/^\s*(\/?\*|\/\/)/.test(line));
  expect(lines.length).toBeGreaterThan(5);
  const left = lines.map(inFormWords).filter((line) => / -[a-z]{3}/.test(line.replaceAll(WHOLE_COMMAND, '')));
  expect(left).toEqual([]);
});
