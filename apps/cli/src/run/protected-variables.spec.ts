import { checkVariables } from './protected-variables.ts';

const setting = (names: string, value = '/tmp/x') => names.split(/\s+/).map((name) => ({ name, value, origin: 'app' }));
const allowed: string[] = [];

it('names all refused variables at once', () => {
  const names = 'BROWSER NODE_OPTIONS CARGO_BUILD_RUSTC_WRAPPER GOENV MAVEN_ARGS DENO_CERT RM';
  expect(() => checkVariables(setting(names), { allowed })).toThrow(new RegExp(names.replaceAll(' ', '.*\n.*')));
});

it('warns of the rest of a family, unless it is allowed', () => {
  const variables = [...setting('BUNDLE_PATH BUNDLE_MIRROR__ALL CARGO_HOME CFLAGS'), ...setting('GOENV', 'production')];
  expect(checkVariables(variables, { allowed })).toHaveLength(5);
  expect(checkVariables(variables, { allowed: ['GOENV'] })).toHaveLength(4);
});

it("warns of any tool's pager, editor, command or binary", () => {
  const variables = setting('AWS_PAGER KUBE_EDITOR RESTIC_PASSWORD_COMMAND ESBUILD_BINARY_PATH PSQLRC');
  expect(checkVariables(variables, { allowed })).toHaveLength(variables.length);
});

it('passes credentials and plain settings silently', () => {
  const names =
    'NPM_TOKEN CARGO_REGISTRY_TOKEN GOOGLE_APPLICATION_CREDENTIALS BUNDLE_ID BUNDLE_GITHUB__COM COMPOSER_AUTH';
  expect(checkVariables([...setting(names), ...setting('DOTNET_ENVIRONMENT GIT_SHA', 'a')], { allowed })).toEqual([]);
});

it('lets a list of expected names refuse more, and never allow', () => {
  const rules = { allowed: ['MINE'], expected: ['PORT', 'PATH', 'CFLAGS'] };
  expect(checkVariables(setting('PORT MINE CFLAGS'), rules)).toEqual([expect.stringContaining('"CFLAGS"')]);
  expect(() => checkVariables(setting('PATH OTHER'), rules)).toThrow(/"PATH", which controls.*\n.*"OTHER".*expected_/);
  expect(() => checkVariables(setting('PORT'), { allowed, expected: [] })).toThrow('"PORT"');
});
