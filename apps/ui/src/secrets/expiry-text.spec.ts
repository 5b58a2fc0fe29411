import { expiryText } from './expiry-text.ts';

it.each([
  ['2030-01-31', 'in 30 days'],
  ['2030-01-01T02:00:00+02:00', 'expired'],
  ['2030-02-30', 'not a valid date'],
  ['2030-13-01', 'not a valid date'],
  ['2030-01-31T12:00:00', 'not a valid date'],
])('the expiry date %s is shown as "%s"', (date, remark) => {
  expect(expiryText(date, Date.parse('2030-01-01'))).toBe(`${date} (${remark})`);
});
