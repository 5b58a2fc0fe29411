import type { ReactNode } from 'react';
import { useLocation, useNavigate } from '@tanstack/react-router';
import { ChoiceBar } from './choice-bar.tsx';

const DETAILS = 'Details';

/** A tab beside a page's "Details". */
export interface PageTab {
  /** In lower case, it is the fragment of the tab's URL. */
  readonly name: string;
  readonly content: ReactNode;
}

/**
 * A page's tabs, with the content of the open one. The tab is in the URL, so that the browser returns to it.
 *
 * @param offered false stands for a tab that the token does not get
 * @returns `isOpen` is false while the page has to show its details
 */
export function usePageTabs(offered: readonly (PageTab | false)[]): readonly [tabs: ReactNode, isOpen: boolean] {
  const navigate = useNavigate();
  const { hash } = useLocation();
  const tabs = offered.filter((tab) => tab !== false);
  const open = tabs.find(({ name }) => name.toLowerCase() === hash);
  const names = [DETAILS, ...tabs.map(({ name }) => name)];
  const choose = (name: string): void =>
    void navigate({ to: '.', search: true, hash: name === DETAILS ? '' : name.toLowerCase(), replace: true });
  const shown = tabs.length > 0 && (
    <>
      <div className="bar access-tabs">
        <ChoiceBar label="View" choices={names} chosen={open?.name ?? DETAILS} choose={choose} />
      </div>
      {open?.content}
    </>
  );
  return [shown, open !== undefined];
}
