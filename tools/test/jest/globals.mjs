/** `@jest/globals` for specs. Other files of specs have other functions: importers see those of the file whose turn it is. */
export let afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, jest, test;

/** What to do instead of a function of `jest` that this runtime lacks. The first pattern that matches its name applies. */
const ALTERNATIVES = [
  [/^setTimeout$/, 'pass the timeout as the last argument of it()'],
  [/Timer|Time$|Ticks|Immediates|^now$/, 'give the code a ManualClock of @coffer/testing, and call advance()'],
  [/AllMocks$/, 'call mockClear() or mockReset() on each mock, or jest.restoreAllMocks()'],
  [/^(do|dont|set|un|unstable_(un)?)?mock$|Module|^require/i, 'pass a fake as a dependency, or use jest.spyOn()'],
  [/^/, 'use jest.fn(), jest.spyOn() or jest.restoreAllMocks()'],
];

/** @param {string} name @returns {() => never} */
const missing = (name) => () => {
  const [, alternative] = ALTERNATIVES.find(([pattern]) => pattern.test(name));
  throw new Error(`jest.${name} is not supported: ${alternative} (docs/internals/testing.md)`);
};

/** @param {import('jest-mock').ModuleMocker} mocker */
export function renewGlobals(globals, mocker) {
  ({ afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, test } = globals);
  const supported = {
    fn: mocker.fn.bind(mocker),
    spyOn: mocker.spyOn.bind(mocker),
    restoreAllMocks: mocker.restoreAllMocks.bind(mocker),
  };
  jest = new Proxy(supported, {
    get: (own, name) => (name in own || typeof name === 'symbol' ? own[name] : missing(name)),
  });
}
