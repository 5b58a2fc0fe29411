import { visibleLine, visibleText } from './visible-text.ts';

describe('text for a terminal', () => {
  it.each([
    ['\u001b]52;c;cm0gLXJm\u0007', '\\u001b]52;c;cm0gLXJm\\u0007'],
    ['\u009b2J\u007f', '\\u009b2J\\u007f'],
    ['safe\u202egnp.exe\u2066', 'safe\\u202egnp.exe\\u2066'],
    ['a\rb\u2028c\u0085', 'a\\u000db\\u2028c\\u0085'],
    ['žluť 日本 \u{1f600}\twith\r\nlines\n', 'žluť 日本 \u{1f600}\twith\r\nlines\n'],
  ])('shows %j as %j', (text, shown) => {
    expect(visibleText(text)).toBe(shown);
  });

  it('changes no value of JSON', () => {
    const value = { '\u009b': '\u001b[2J\u202e"\\' };
    expect(JSON.parse(visibleText(JSON.stringify(value)))).toEqual(value);
  });

  it('keeps a cell of a table on its line', () => {
    expect(visibleLine('a\r\nroot\ttoken')).toBe('a\\r\\nroot\\ttoken');
  });
});
