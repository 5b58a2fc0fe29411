import { leadsElsewhere } from './leads-elsewhere.ts';
import { settingsFor } from './postgresql.fixture.ts';

const settings = settingsFor(1);

describe('new settings of a connection', () => {
  it('lead elsewhere where the former ones are refused by now, and are refused themselves', () => {
    const refused = { ...settings, connectionUrl: 'host=127.0.0.1 port=1 passfile=/pgpass' };
    expect(leadsElsewhere(settings, settings)).toBe(false);
    expect(leadsElsewhere(refused, settings)).toBe(true);
    expect(() => leadsElsewhere(settings, refused)).toThrow('send the password in the password field');
  });
});
