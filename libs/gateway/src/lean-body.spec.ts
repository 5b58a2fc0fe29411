import { leanBody } from './lean-body.ts';

it('only a long text with wide letters waits for its client as bytes', () => {
  const long = 'a'.repeat(10_000);
  for (const body of ['€', long, undefined]) expect(leanBody(body)).toBe(body);
  expect(leanBody(`${long}€`)).toEqual(Buffer.from(`${long}€`));
});
