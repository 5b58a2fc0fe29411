import { compactBody } from './response.ts';

it('only a long text with wide letters waits for its client as bytes', () => {
  const long = 'a'.repeat(10_000);
  for (const body of ['€', long, undefined]) expect(compactBody(body)).toBe(body);
  expect(compactBody(`${long}€`)).toEqual(Buffer.from(`${long}€`));
});
