import { LogAge } from './log-age.ts';

describe('the age of a log', () => {
  it('is that of the first look that saw its first entry', () => {
    const age = new LogAge();
    expect(age.look(1, 0, 500)).toBe(0);
    expect([age.look(1, 10, 1000), age.look(1, 20, 2000), age.look(1, 20, 3000)]).toEqual([0, 1000, 2000]);
    expect(age.look(11, 30, 4000)).toBe(2000);
    expect(age.look(31, 30, 5000)).toBe(0);
  });

  it('is never told too high after many looks, nor after the log was replaced', () => {
    const age = new LogAge();
    for (let index = 1; index <= 2000; index++) expect(age.look(1, index, index)).toBe(index - 1);
    const told = age.look(1500, 2000, 2000);
    expect([told > 0, told <= 500]).toEqual([true, true]);
    expect(age.look(5, 7, 2001)).toBe(0);
  });
});
