import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import { parsePolicy } from './parse-policy.ts';

/**
 * LIST k/a/b/ and sys/capabilities of that path, as observed on Vault 2.0.1, for each pair of rules that match it.
 * The row's rule grants list; the column's (in the order of the rows) grants read, or denies.
 *
 * - `L`: the row decides. `.`: the column decides.
 * - `d`: the row decides in Vault, even over a deny. Here a deny wins.
 */
const OBSERVED: readonly (readonly [string, string])[] = [
  ['*', '=.....d...d.d.dd.dd.ddd.dLLL'],
  ['k*', 'L=....d...d.d.dd.dd.dddLLLLL'],
  ['k/*', 'LL=...d...dLL.dd.dLLdddLLLLL'],
  ['k/a*', 'LLL=..d..LLLL.ddLLLLdLLLLLLL'],
  ['k/a/*', 'LLLL=.d..LLLL.dLLLLLdLLLLLLL'],
  ['k/a/b*', 'LLLLL=d..LLLLLLLLLLLdLLLLLLL'],
  ['k/a/b/*', '......=...L.L.LL.LL..LL.L..L'],
  ['k/a/b', 'LLLLLLL=.LLLLLLLLLLLLLLLLLLL'],
  ['k/a/b/', 'LLLLLLLd=LLLLLLLLLLLLLLLLLLL'],
  ['k/+/b', 'ddd...d..=ddd.ddLddddddLdddd'],
  ['k/+/b/', '..........=.L....LL..LL.L..L'],
  ['k/+/b*', 'LL....d...d=d.dd.dLLdddLLLLL'],
  ['k/+/b/*', '............=.....L.....L..L'],
  ['k/a/+', 'ddddd.d..Lddd=ddLddddddLdddd'],
  ['k/a/+/', '..........L.L.=L.LL..LL.L..L'],
  ['k/a/+/*', '..........L.L..=.LL..LL.L..L'],
  ['k/+/+', 'ddd...d...ddd.dd=ddddddLdddd'],
  ['k/+/+/', '............L....=L...L.L..L'],
  ['k/+/+/*', '..................=.....L..L'],
  ['k/+/*', 'LL....d...d.d.dd.dL=dddLLLLL'],
  ['k/a/b/+', '......L...L.L.LL.LL.=LL.L..L'],
  ['k/+/b/+', '............L....LL..=L.L..L'],
  ['k/+/+/+', '............L.....L...=.L..L'],
  ['+/a/b', 'd.....d...d.d.dd.dd.ddd=dddd'],
  ['+/a/b/', '........................=..L'],
  ['+/a/*', '......d...d.d.dd.dd.ddd.d=Ld'],
  ['+/*', '......d...d.d.dd.dd.ddd.d.=d'],
  ['+/a/b/*', '...........................='],
];

const FOLDER = 'k/a/b/';

function judged(...rules: readonly (readonly [path: string, capability: string])[]) {
  const text = rules.map(([path, capability]) => `path "${path}" { capabilities = ["${capability}"] }`).join('\n');
  const acl = new CompiledAcl(
    [{ name: 'p', namespaceId: 'root', namespacePath: '', rules: parsePolicy('p', text).rules }],
    { nowMs: () => 0 } as never,
    { route: () => undefined, foldsNames: () => false },
  );
  const may = (operation: 'list' | 'scan') =>
    acl.decide({ namespace: ROOT_NAMESPACE, path: FOLDER, operation }).effect === 'permit';
  return { list: may('list'), scan: may('scan'), capabilities: acl.capabilities(ROOT_NAMESPACE, FOLDER) };
}

describe.each(OBSERVED)('a list granted by the rule for %s', (path, cells) => {
  const others = OBSERVED.map(([other], at) => ({ other, cell: cells[at] })).filter(({ other }) => other !== path);

  it('is allowed by that rule alone', () => {
    expect(judged([path, 'list'])).toEqual({ list: true, scan: false, capabilities: ['list'] });
  });

  it('is decided as in Vault beside each other rule, and so is a scan', () => {
    for (const { other, cell } of others) {
      const list = cell !== '.';
      const { scan } = judged([path, 'scan'], [other, 'read']);
      const found = { other, ...judged([path, 'list'], [other, 'read']), scan };
      expect(found).toEqual({ other, list, scan: list, capabilities: [list ? 'list' : 'read'] });
    }
  });

  it('loses against a deny for either spelling of the path', () => {
    for (const { other, cell } of others) {
      const list = cell === 'L';
      const found = { other, ...judged([path, 'list'], [other, 'deny']) };
      expect(found).toEqual({ other, list, scan: false, capabilities: [list ? 'list' : 'deny'] });
    }
  });
});
