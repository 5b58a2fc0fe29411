import { descriptorsMax, descriptorsWithin } from './descriptors.ts';

const limits = (soft: string): string =>
  `Limit                     Soft Limit           Hard Limit           Units\nMax open files            ${soft.padEnd(21)}1048576              files\n`;

it('says how many descriptors a process may have', () => {
  expect(descriptorsWithin(limits('1024'))).toBe(1024);
  expect(descriptorsWithin(limits('unlimited'))).toBe(Number.POSITIVE_INFINITY);
  expect(descriptorsMax()).toBeGreaterThan(100);
});
