import { Generations } from './generations.ts';

it('takes a resource for new when its spec changes, or it is made anew, and not for its status', () => {
  const generations = new Generations();
  const isNew = (uid: string, generation: number) => generations.isNew({ metadata: { uid, generation } });
  expect([isNew('a', 1), isNew('a', 1), isNew('a', 2), isNew('b', 2)]).toEqual([true, false, true, true]);
});
