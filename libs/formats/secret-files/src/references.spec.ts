import { stageOf } from './environment-names.ts';
import { checkReferences, describeReference, referencesIn } from './references.ts';

const has = (path: string | undefined, key: string) => (path === 'kv/hidden' ? undefined : key !== 'NONE');
const check = (URL: string) =>
  checkReferences(referencesIn({ URL }), { path: 'kv/prod/app', others: ['kv/lab/app'], has });

it.each([
  ['${HOST}', undefined],
  ['${kv/prod/db#HOST}', undefined],
  ['${kv/shared/prd#HOST}', undefined],
  ['${kv/labels#HOST}', undefined],
  ['${/kv/lab/db/#HOST}', 'other-environment'],
  ['${kv/shared/stg#HOST}', 'other-environment'],
  ['${kv/prod-us/db#HOST}', 'other-environment'],
  ['${NONE}', 'unresolved'],
  ['${kv/prod/app#URL}', 'unresolved'],
  ['${kv/../sys#HOST}', 'unresolved'],
  ['${kv/hidden#HOST}', 'unknown'],
])('finds for %s in production: %s', (text, problem) => {
  expect(check(text).map((each) => each.problem)).toEqual([problem]);
});

it('names each reference once, without the rest of the value or control characters', () => {
  expect(check('hunter2$${A}${kv/a#\u001b}${kv/a#\u001b}').map((each) => describeReference(each, 'prod'))).toEqual([
    'URL in prod refers to ${kv/a#\\u001b}.',
  ]);
});

it('guesses environments with regions, but not services', () => {
  expect(['PRD', 'prod-eu', 'us-east-1-prod', 'stg2'].map(stageOf).join()).toBe(
    'Production,Production,Production,Staging',
  );
  expect(['prod-db', 'dev-portal', 'products'].filter(stageOf)).toEqual([]);
});
