import { checkVariables } from './protected-variables.ts';

const setting = (names: string, value = '/tmp/x') => names.split(/\s+/).map((name) => ({ name, value, origin: 'app' }));
const allowed: string[] = [];

it('names all refused variables at once', () => {
  const names = 'BROWSER NODE_OPTIONS CARGO_BUILD_RUSTC_WRAPPER GOENV MAVEN_ARGS DENO_CERT RM';
  expect(() => checkVariables(setting(names), { allowed })).toThrow(new RegExp(names.replaceAll(' ', '.*\n.*')));
});

it('lets a list of expected names refuse more, and never allow', () => {
  const rules = { allowed: ['MINE'], expected: ['PORT', 'PATH'] };
  expect(() => checkVariables(setting('PORT MINE'), rules)).not.toThrow();
  expect(() => checkVariables(setting('PATH OTHER'), rules)).toThrow(/"PATH", which controls.*\n.*"OTHER".*expected_/);
  expect(() => checkVariables(setting('PORT'), { allowed, expected: [] })).toThrow('"PORT"');
});
