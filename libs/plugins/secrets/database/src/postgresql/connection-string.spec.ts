import { withoutPassword } from './connection-string.ts';

describe('connection strings that are shown', () => {
  it.each([
    [
      'postgresql://steward:steward-pw@h:1/postgres?sslmode=disable',
      'postgresql://steward:xxxxx@h:1/postgres?sslmode=disable',
    ],
    ['postgresql://steward:p@ss@h/x', 'postgresql://steward:xxxxx@h/x'],
    ['postgresql://h/x?user=a&password=b&sslpassword=c', 'postgresql://h/x?user=a&password=xxxxx&sslpassword=xxxxx'],
    [`host=h password='it\\'s a' user=u`, 'host=h password=xxxxx user=u'],
    ['password = x', 'password = xxxxx'],
    ['host=db password=tiger&CANARY user=u', 'host=db password=xxxxx user=u'],
    ['host=db password=a\\ CANARY', 'host=db password=xxxxx'],
    ['postgresql://h/x?%70assword=b%26c', 'postgresql://h/x?%70assword=xxxxx'],
    ['postgresql://u:12/CANARY@h/x', 'xxxxx'],
    ["host=db password='CANARY", 'xxxxx'],
  ])('%s', (url, shown) => {
    expect(withoutPassword(url)).toBe(shown);
  });

  it.each([
    'postgresql://{{username}}:{{password}}@h:1/x',
    'postgresql://steward@h/x',
    'host=h password={{password}}',
    'postgresql://h:5432/x%40y',
    '',
  ])('%j stays as it is', (url) => {
    expect(withoutPassword(url)).toBe(url);
  });
});
