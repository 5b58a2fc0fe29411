export { DomainSet } from './domain-set.ts';
export { matchesAny, matchesGlob } from './matches-glob.ts';
