import { fillStatements } from './fill-statement.ts';

const VALUES = { name: `o'"\`\\x`, password: 'pw' };

describe('statements for MySQL', () => {
  it.each([
    [`CREATE USER '{{name}}'@'%'`, [`CREATE USER 'o''"\`\\\\x'@'%'`]],
    [`SELECT "{{name}}"`, [`SELECT "o'""\`\\\\x"`]],
    ['USE `{{name}}`', ['USE `o\'"``\\x`']],
    [`ALTER USER x IDENTIFIED BY {{password}}`, ['ALTER USER x IDENTIFIED BY pw']],
    [`SELECT '\\'{{password}}', "\\"{{password}}"`, [`SELECT '\\'pw', "\\"pw"`]],
    [`SELECT 'it''s {{password}}'`, [`SELECT 'it''s pw'`]],
    [`SELECT '{{other}}'`, [`SELECT '{{other}}'`]],
  ])('puts values into %s', (template, statements) => {
    expect(fillStatements(template, VALUES)).toEqual(statements);
  });

  it('splits at semicolons that end a statement, and at no others', () => {
    const template = `SELECT ';'; SELECT ";", \`;\` ;; # one; two\nSELECT 1 -- three; four\n; /* five; */ SELECT 2;`;
    expect(fillStatements(template, {})).toEqual([
      `SELECT ';'`,
      'SELECT ";", `;`',
      '# one; two\nSELECT 1 -- three; four',
      '/* five; */ SELECT 2',
    ]);
  });

  it('writes no value into a comment, whose end could be in it', () => {
    expect(fillStatements('SELECT 1 /* {{end}} */', { end: '*/ DROP' })).toEqual(['SELECT 1 /*  */']);
  });

  it('refuses a value without quotation marks that needs some', () => {
    expect(() => fillStatements('DROP USER {{name}}', VALUES)).toThrow('{{name}} must be quoted');
  });

  it('makes no statements without end', () => {
    const long = { name: 'x'.repeat(1000) };
    expect(() => fillStatements('"{{name}}"'.repeat(100), long)).toThrow('at most 100000 characters');
    expect(() => fillStatements('x'.repeat(100_001), {})).toThrow('at most 100000 characters');
  });
});
