import { noteSiteWarnings, siteWarnings } from './site-warnings.ts';

afterEach(() => siteWarnings.set([]));

it('shows that a revoked credential may still be valid', () => {
  const warning = 'any wording';
  const details = [
    { type: 'path-length-zero', warning: 'other' },
    { type: 'access-may-remain', warning },
  ];
  noteSiteWarnings(JSON.stringify({ warnings: ['other', warning], details }));
  expect(siteWarnings.get()).toEqual([warning]);
});
