/* The paths of one secret. The rules for `data/` are those that policies are usually written for. */
import type { Operation, OtherPath, OtherPaths } from '@coffer/sdk';
import { folderOf } from '../folder-of.ts';

/** The sections take different parameters, so no section's rules check the parameters of another. */
const rulesOf = (operation: Operation, path: string): OtherPath => ({ path, operation, onlyParameters: [] });

const conditionsOf = (operation: Operation, path: string): OtherPath => ({
  ...rulesOf(operation, path),
  obeys: 'conditions',
});

/** What deleting and destroying have in common: approval and MFA for writing a secret also cover its removal. */
const removalOf = (name: string): readonly OtherPath[] => [
  rulesOf('delete', `data/${name}`),
  conditionsOf('create', `data/${name}`),
  conditionsOf('update', `data/${name}`),
  conditionsOf('delete', `data/${name}`),
  conditionsOf('update', `delete/${name}`),
];

export const ofData: OtherPaths = ({ operation, captures: { path = '' } }) => {
  if (operation === 'patch') return [conditionsOf('update', `data/${path}`)];
  return operation === 'delete' ? [...removalOf(path), rulesOf('update', `delete/${path}`)] : [];
};

export const ofSubkeys: OtherPaths = ({ captures: { path = '' } }) => [
  { path: `data/${path}`, onlyParameters: ['version'] },
];

export const ofDelete: OtherPaths = ({ captures: { path = '' } }) => removalOf(path);

export const ofUndelete: OtherPaths = ({ captures: { path = '' } }) => [
  rulesOf('update', `data/${path}`),
  conditionsOf('update', `data/${path}`),
];

export const ofDestroy: OtherPaths = ({ captures: { path = '' } }) => [
  ...removalOf(path),
  conditionsOf('delete', `metadata/${path}`),
];

/** Writing the metadata can remove versions too, by `max_versions` and `delete_version_after`. */
export const ofMetadata: OtherPaths = ({ operation, captures: { path = '' } }) => {
  if (operation === 'delete')
    return [...removalOf(path), rulesOf('update', `destroy/${path}`), conditionsOf('update', `destroy/${path}`)];
  if (operation !== 'create' && operation !== 'update' && operation !== 'patch') return [];
  return [
    rulesOf(operation === 'create' ? 'create' : 'update', `data/${path}`),
    conditionsOf('update', `data/${path}`),
  ];
};

export const ofDetailedMetadata: OtherPaths = ({ captures: { path = '' } }) => [
  { path: `metadata/${folderOf(path)}`, operation: 'list', obeys: 'restrictions' },
];
