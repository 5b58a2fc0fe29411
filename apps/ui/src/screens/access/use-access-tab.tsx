import type { ReactNode } from 'react';
import { usePageTabs } from '../../parts/use-page-tabs.tsx';
import type { PageTab } from '../../parts/use-page-tabs.tsx';
import { OF, WHO, useMayUse } from './access-api.ts';
import type { Subject } from './access-api.ts';
import { AccessReport } from './access-report.tsx';

/** As `usePageTabs`, with the report of a subject under "Access". @param others the tabs that follow it */
export function useAccessTab(
  subject: Subject | false,
  ...others: readonly (PageTab | false)[]
): readonly [tabs: ReactNode, isOpen: boolean] {
  const mayReview = useMayUse(subject && 'path' in subject ? WHO : OF);
  const tab = mayReview && subject && { name: 'Access', content: <AccessReport subject={subject} /> };
  return usePageTabs([tab, ...others]);
}
