import { FairRoom } from './fair-room.ts';
import type { Place } from './fair-room.ts';

/** A room and who had to leave it, in order. */
function open(max: number) {
  const room = new FairRoom(max);
  const gone: string[] = [];
  const enter = (address: string, name = address, amount = 1): Place => {
    const place = room.enter(address, () => void gone.push(name));
    place.take(amount);
    return place;
  };
  return { room, gone, enter };
}

describe('a room that clients share', () => {
  it('has who was waited for longest give way, of the address that has the most', () => {
    const { room, gone, enter } = open(4);
    enter('10.0.0.1');
    for (const name of ['a', 'b', 'c']) enter('10.0.0.9', name);
    expect(gone).toEqual([]);
    enter('10.0.0.2');
    enter('10.0.0.9', 'd');
    expect([gone, room.used]).toEqual([['a', 'b'], 4]);
  });

  it('counts what they take, not how many they are', () => {
    const { gone, enter } = open(10);
    enter('10.0.0.1', 'large', 8);
    for (const name of ['a', 'b', 'c']) enter('10.0.0.2', name);
    expect(gone).toEqual(['large']);
  });

  it('leaves those alone for whom work has begun, until they are waited for again', () => {
    const { gone, enter } = open(2);
    const first = enter('10.0.0.1', 'first');
    first.work();
    const second = enter('10.0.0.1', 'second');
    enter('10.0.0.2', 'other');
    expect(gone).toEqual(['second']);
    second.wait();
    first.wait();
    enter('10.0.0.1', 'third');
    expect(gone).toEqual(['second', 'first']);
  });

  it('has the newcomer itself give way where work has begun for all others', () => {
    const { room, gone, enter } = open(2);
    for (const name of ['a', 'b']) enter('10.0.0.1', name).work();
    enter('10.0.0.2', 'newcomer').take(5);
    expect([gone, room.used]).toEqual([['newcomer'], 2]);
  });

  it('has strangers give way before those who proved who they are, down to a quarter of the room', () => {
    const { gone, enter } = open(8);
    for (const name of ['a', 'b', 'c', 'd', 'e']) enter('10.0.0.1', name).trust();
    for (const last of ['2', '3', '4', '5']) enter(`10.0.0.${last}`);
    expect(gone).toEqual(['10.0.0.2']);
    enter('10.0.0.6').trust();
    expect(gone).toEqual(['10.0.0.2', '10.0.0.3']);
  });

  it('lets newcomers in where those who proved who they are fill it', () => {
    const { room, gone, enter } = open(8);
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
    for (const name of names) enter('10.0.0.1', name).trust();
    enter('10.0.0.2', 'other').trust();
    enter('10.0.0.3', 'newcomer');
    enter('10.0.0.4', 'known').trust();
    expect(gone).toEqual(['a', 'b']);
    for (const name of names) enter('10.0.0.1', name).trust();
    expect([gone.includes('newcomer'), gone.includes('known'), room.used]).toEqual([false, false, 8]);
  });

  it('takes the addresses of one IPv6 network for one client, and IPv4 for what it is', () => {
    const { gone, enter } = open(3);
    enter('2001:db8::1', 'own');
    enter('2001:db8:0:1::1', 'a');
    enter('2001:db8:0:1:9:9:9:9', 'b');
    enter('::ffff:10.0.0.1', 'mapped');
    enter('10.0.0.1', 'plain');
    expect(gone).toEqual(['a', 'mapped']);
  });

  it('forgets who left, once', () => {
    const { room, gone, enter } = open(2);
    const place = enter('10.0.0.1');
    place.leave();
    place.leave();
    place.take(5);
    place.wait();
    expect(room.used).toBe(0);
    enter('10.0.0.1', 'a', 2);
    expect(gone).toEqual([]);
  });
});
