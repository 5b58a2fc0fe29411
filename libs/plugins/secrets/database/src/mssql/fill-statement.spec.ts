import { fillStatements } from './fill-statement.ts';

const fill = (template: string, name: string, splits = true) => fillStatements([template], { name }, { splits });

describe('statements of SQL Server', () => {
  it.each([
    [`[{{name}}] "{{name}}" N'{{name}}'`, `a]'";`, [`[a]]'";] "a]'"";" N'a]''";'`]],
    [`a ';' [;]]]; b -- it's; {{name}}\n;;`, 'x', [`a ';' [;]]]`, `b -- it's; {{name}}`]],
    [`/* /* */ '; */ [{{name}}] {{other}}`, `*/'`, [`/* /* */ '; */ [*/'] {{other}}`]],
    ['DROP USER {{name}}', 'plain_1', ['DROP USER plain_1']],
    [`EXEC('DROP USER [{{name}}]')`, 'a b', [`EXEC('DROP USER [a b]')`]],
    [`EXEC('PRINT ''{{name}}''')`, 'a] b', [`EXEC('PRINT ''a] b''')`]],
  ])('fills %s with %s', (template, name, expected) => {
    expect(fill(template, name)).toEqual(expected);
  });

  it('keeps a batch together', () => {
    expect(fill('DECLARE @a int; PRINT @a;', '', false)).toEqual(['DECLARE @a int; PRINT @a;']);
  });

  it.each([
    ['DROP USER {{name}}', 'a DROP TABLE b', 'must be quoted'],
    [`EXEC('DROP USER [{{name}}]')`, 'a] DROP TABLE [b', 'QUOTENAME'],
    [`EXEC('DROP USER {{name}}')`, 'a DROP TABLE b', 'QUOTENAME'],
    [`EXEC('PRINT ''{{name}}''')`, `a'`, 'QUOTENAME'],
    [`EXEC('PRINT ''{{name}}''')`, 'a\u02bc', 'QUOTENAME'],
    [`'{{name}}'`, 'a\\\nb', 'not allowed'],
    [`PRINT '{{name}}`, 'a', `' is not closed`],
    ['/* /* */', 'a', '/* is not closed'],
    ['[{{name}}]'.repeat(2000), 'a'.repeat(100), 'statements: '],
  ])('rejects case %#', (template, name, message) => {
    expect(() => fill(template, name)).toThrow(message);
  });
});
