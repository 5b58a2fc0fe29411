import { writeCalendar } from './icalendar.ts';

const event = { id: '1', atMs: Date.UTC(2027, 0, 31, 23, 59, 59), summary: 's', description: 'd' };

describe('a calendar', () => {
  it('has what programs ask for, in lines of their own', () => {
    const lines = writeCalendar('Ends', [event], 0).split('\r\n');
    expect(lines.slice(0, 2)).toEqual(['BEGIN:VCALENDAR', 'VERSION:2.0']);
    expect(lines).toContain('DTSTART:20270131T235959Z');
    expect(lines).toContain('DTSTAMP:19700101T000000Z');
    expect(lines.slice(-2)).toEqual(['END:VCALENDAR', '']);
  });

  it('lets no text of a certificate be more than a text', () => {
    const summary = 'a,b;c\\d\r\nBEGIN:VEVENT\u0007';
    expect(writeCalendar('Ends', [{ ...event, summary }], 0)).toContain(
      '\r\nSUMMARY:a\\,b\\;c\\\\d\\nBEGIN:VEVENT\r\n',
    );
  });

  it('folds lines of more than 75 bytes, between letters', () => {
    const summary = `${'ü'.repeat(100)} 🔑`;
    const text = writeCalendar('Ends', [{ ...event, summary }], 0);
    expect(Math.max(...text.split('\r\n').map((line) => Buffer.byteLength(line)))).toBeLessThanOrEqual(75);
    expect(text.replaceAll('\r\n ', '')).toContain(`SUMMARY:${summary}\r\n`);
  });
});
