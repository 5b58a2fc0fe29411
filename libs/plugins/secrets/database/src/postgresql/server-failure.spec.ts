import { textOf } from './server-failure.ts';

const error = (code: string, detail: string): object => ({ severity: 'ERROR', message: 'no', code, detail });

it('names the objects that keep a role from being dropped', () => {
  expect(textOf(error('2BP01', 'owner of table t\nprivileges for schema s'), [])).toBe(
    'ERROR: no: owner of table t; privileges for schema s (SQLSTATE 2BP01)',
  );
});

it('leaves out other details, which can quote rows', () => {
  expect(textOf(error('23505', 'Key (password)=(hunter2) already exists.'), [])).toBe('ERROR: no (SQLSTATE 23505)');
});
