import { DUTIES } from '@coffer/core-api';

export { DUTIES };

export const dutiesPrefixOf = (uuid: string): string => `${DUTIES}${uuid}/`;
