import { noteSiteWarnings, siteWarnings } from './site-warnings.ts';

afterEach(() => siteWarnings.set([]));

it('shows that a revoked credential may still be valid', () => {
  const warning = '"v-app" was not found. If it was created on another server, it may still be valid there';
  noteSiteWarnings(JSON.stringify({ warnings: ['a parameter was ignored', warning] }));
  expect(siteWarnings.get()).toEqual([warning]);
});
