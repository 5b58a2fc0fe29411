import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Sheets } from './sheets.ts';

describe('sheets', () => {
  it('give no room out twice', () => {
    const sheets = new Sheets();
    const rooms = Array.from({ length: 200 }, (_, number) => sheets.roomFor(number * 25).fill(number));
    expect(rooms.map((room, number) => room.equals(Buffer.alloc(number * 25, number)))).not.toContain(false);
  });

  it('do not keep the last one alive: it holds the last records of a node that is sealed', async () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
    const sheets = new Sheets();
    const memory = new WeakRef(sheets.roomFor(10).buffer);
    await nextTurn();
    collect();
    expect(memory.deref()).toBeUndefined();
    expect(sheets.roomFor(10)).toHaveLength(10);
  });
});
