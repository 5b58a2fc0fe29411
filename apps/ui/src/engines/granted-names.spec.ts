import { grantedNames } from './granted-names.ts';

const READ = { capabilities: ['read'] };

it.each([
  ['db/roles/', { exact_paths: { 'db/creds/app': READ, 'db/roles/app': READ, 'db2/creds/b': READ } }, ['app'], false],
  ['db/static-roles/', { exact_paths: { 'db/creds/app': READ } }, [], false],
  ['db/roles/', { exact_paths: { 'db/creds/app': { capabilities: ['deny'] } } }, [], false],
  ['team/a/pki/roles/', { exact_paths: { 'team/a/pki/sign/web': READ } }, ['web'], false],
  ['transit/keys/', { glob_paths: { 'transit/+/orders': READ } }, ['orders'], false],
  ['db/roles/', { glob_paths: { 'db/creds/app-': READ } }, [], true],
  ['db/roles/', { glob_paths: { '+/creds/+': READ } }, [], true],
  ['db/roles/', { glob_paths: { d: READ } }, [], true],
  ['db/roles/', { glob_paths: { 'cubbyhole/': READ } }, [], false],
])('finds the names of %s in %j', (folder, rules, names, mayHaveOthers) => {
  expect(grantedNames(rules, folder)).toEqual({ names, mayHaveOthers });
});
