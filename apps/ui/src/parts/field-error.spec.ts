import { ApiError } from '../api/api-error.ts';
import { fieldError, locateError } from './field-error.ts';

const FIELDS = [
  { label: 'Name', value: 'same' },
  { label: 'Common name', value: 'same, a b' },
  { label: 'Lifetime', name: 'ttl' },
  { label: 'Max lease TTL' },
  { label: 'CA certificates', name: 'caPem' },
];

const locate = (error: unknown): unknown => {
  const located = locateError(error, FIELDS);
  return located && [located.field.label, located.error.message];
};

it("finds the field by the error's code, whatever its text says", () => {
  const detail = { type: 'invalid-field', field: 'ttl', reason: 'expected a duration' } as const;
  expect(locate(new ApiError(400, 'name: any wording', [detail]))).toEqual([
    'Lifetime',
    'Lifetime: expected a duration',
  ]);
  expect(locate(fieldError('Name', 'is taken'))).toEqual(['Name', 'Name: is taken']);
});

it.each([
  ['ttl: too long', 'Lifetime', 'Lifetime: too long'],
  ['ca_pem: expected PEM', 'CA certificates', 'CA certificates: expected PEM'],
  ['invalid ttl: too long', 'Lifetime', 'invalid ttl: too long'],
  ['"a b" is invalid', 'Common name', '"a b" is invalid'],
  ['ttl must not exceed max_lease_ttl', 'Lifetime', 'Lifetime must not exceed Max lease TTL'],
  ['the mount has no max_lease_ttl', 'Max lease TTL', 'the mount has no Max lease TTL'],
  ['common name a.example not allowed', 'Common name', 'common name a.example not allowed'],
  ['name: "a common_name" is taken', 'Name', 'Name: "a common_name" is taken'],
])("puts %j at its field, in the form's words", (message, label, shown) => {
  expect(locate(new ApiError(400, message))).toEqual([label, shown]);
});

it.each([
  new ApiError(400, 'a role with this name exists'),
  new ApiError(400, 'no handler for pki/common_name'),
  new ApiError(400, '"same" is invalid'),
  new ApiError(403, 'name: denied'),
  fieldError('Rate', 'expected a number'),
  new Error('name: a fault of the page'),
])('blames no field for %s', (error) => {
  expect(locate(error)).toBeUndefined();
});
