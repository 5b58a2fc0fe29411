import { CompiledAcl, parsePolicy } from '@coffer/core-policies';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { listDifferences } from './legacy-differences.ts';

const PATHS = [
  '*',
  ...['a', '+', 'a/b', 'a/+', '+/b', '+/+'].flatMap((path) => [path, `${path}/`, `${path}/*`]),
  'a*',
  'a/b*',
];
const FOLDERS = ['a/', 'x/', 'a/b/', 'a/x/', 'x/b/', 'x/x/', 'a/b/x/'];

it.each(['read', 'deny'])('finds exactly the pairs of a list and a %s rule whose result changes', (capability) => {
  let isLegacy = false;
  const router = { route: () => undefined, foldsNames: () => false, isLegacy: () => isLegacy };
  const [changed, reported]: [string[], string[]] = [[], []];
  for (const first of PATHS)
    for (const second of PATHS) {
      const text = `path "${first}" { capabilities = ["list"] } path "${second}" { capabilities = ["${capability}"] }`;
      const policy = parsePolicy('p', text);
      // One compiled ACL must follow a setting that changes.
      const acl = new CompiledAcl(
        [{ ...policy, namespaceId: 'root', namespacePath: '' }],
        { nowMs: () => 0 } as never,
        router,
      );
      const listed = (setting: boolean): string => {
        isLegacy = setting;
        return FOLDERS.filter(
          (folder) => acl.decide({ namespace: ROOT_NAMESPACE, path: folder, operation: 'list' }).effect === 'permit',
        ).join();
      };
      if (listed(true) !== listed(false)) changed.push(text);
      if (listDifferences([policy]).length > 0) reported.push(text);
    }
  expect(changed).not.toEqual([]);
  expect(reported).toEqual(changed);
});
