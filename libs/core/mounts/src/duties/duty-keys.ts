import { DUTIES } from '@coffer/core-records';

export { DUTIES };

export const dutiesPrefixOf = (uuid: string): string => `${DUTIES}${uuid}/`;
