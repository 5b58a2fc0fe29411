import { accessAt } from './special-paths.ts';

const plugin = {
  version: '',
  sha256: '',
  sudoPaths: ['config', 'roles/*'],
  unauthenticatedPaths: ['login*', 'a/+/b', 'c/+/*'],
};

it.each([
  ['config', 'sudo'],
  ['config/more', 'token'],
  ['roles', 'token'],
  ['roles/', 'sudo'],
  ['roles/x/y', 'sudo'],
  ['login', 'unauthenticated'],
  ['login-as/x', 'unauthenticated'],
  ['x/login', 'token'],
  ['a/x/b', 'unauthenticated'],
  ['a/x/b/', 'token'],
  ['a/x/y/b', 'token'],
  ['c/x', 'token'],
  ['c/x/y/z', 'unauthenticated'],
])('%s needs: %s', (path, access) => {
  expect(accessAt(plugin, path)).toBe(access);
});
