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
