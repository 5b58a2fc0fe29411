import type { ReactNode } from 'react';
import { useLocation, useNavigate } from '@tanstack/react-router';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { OF, WHO, useMayUse } from './access-api.ts';
import type { Subject } from './access-api.ts';
import { AccessReport } from './access-report.tsx';

const TABS = ['Details', 'Access'];

/** A page's tabs, with the report while "Access" is open. The tab is in the URL, so that the browser returns to it. */
export function useAccessTab(subject: Subject | false): readonly [tabs: ReactNode, isOpen: boolean] {
  const navigate = useNavigate();
  const { hash } = useLocation();
  const hasTabs = useMayUse(subject && 'path' in subject ? WHO : OF) && subject !== false;
  const isOpen = hasTabs && hash === 'access';
  const choose = (tab: string): void =>
    void navigate({ to: '.', search: true, hash: tab === 'Access' ? 'access' : '', replace: true });
  const tabs = hasTabs && (
    <>
      <div className="bar access-tabs">
        <ChoiceBar label="View" choices={TABS} chosen={isOpen ? 'Access' : 'Details'} choose={choose} />
      </div>
      {isOpen && <AccessReport subject={subject} />}
    </>
  );
  return [tabs, isOpen];
}
