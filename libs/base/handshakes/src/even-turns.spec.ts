import { EvenTurns } from './even-turns.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('turns of handshakes', () => {
  it('begin two in each turn of the loop, of all addresses alike', async () => {
    const turns = new EvenTurns();
    const begun: string[] = [];
    const begin = (name: string) => () => void begun.push(name);
    for (const name of ['a1', 'a2', 'a3', 'b1']) turns.waitForHandshake(name.slice(0, 1), begin(name));
    expect(begun).toEqual([]);
    await turn();
    expect(begun).toEqual(['a1', 'b1']);
    await turn();
    expect(begun).toEqual(['a1', 'b1', 'a2', 'a3']);
    turns.waitForHandshake('a', begin('a4'));
    await turn();
    expect(begun.at(-1)).toBe('a4');
  });

  it('pass over who does not wait any more', async () => {
    const turns = new EvenTurns();
    const begun: string[] = [];
    const cancel = turns.waitForHandshake('a', () => void begun.push('gone'));
    turns.waitForHandshake('a', () => void begun.push('next'));
    cancel();
    await turn();
    expect(begun).toEqual(['next']);
    cancel();
  });
});
