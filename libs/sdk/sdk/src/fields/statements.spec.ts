import { statementsOf } from './statements.ts';

const base64 = (text: string): string => Buffer.from(text, 'utf8').toString('base64');

describe('statements', () => {
  it.each([
    [['A "x"; B;'], ['A "x"; B;']],
    [
      ['A', ' ', 'B'],
      ['A', 'B'],
    ],
    [['["A; B", "C"]'], ['A; B', 'C']],
    [[base64('DROP ROLE "{{name}}";')], ['DROP ROLE "{{name}}";']],
    [[base64('["A", "B"]')], ['A', 'B']],
    // what only looks like one of these is a statement
    [['[1, 2]'], ['[1, 2]']],
    [['[broken'], ['[broken']],
    [['COMMITED'], ['COMMITED']],
    [[], []],
  ])('%j', (texts, statements) => {
    expect(statementsOf(texts)).toEqual(statements);
  });
});
