import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { LongList } from '../../parts/long-list.tsx';
import { Search } from '../../parts/search.tsx';

interface NamesProps {
  readonly names: readonly string[];
  readonly row: (name: string) => ReactNode;
}

/** Fewer are seen at a glance. */
const SEARCHED_FROM = 15;

/** Names to choose from, with a search where there are many. */
export function Names({ names, row }: NamesProps): ReactElement {
  const [query, setQuery] = useState('');
  const word = query.trim().toLowerCase();
  const found = word === '' ? names : names.filter((name) => name.toLowerCase().includes(word));
  return (
    <>
      {names.length > SEARCHED_FROM && <Search label="Search names" text={query} type={setQuery} />}
      <LongList names={found} row={row} />
      {word !== '' && found.length === 0 && <p className="hint">No name contains “{query}”.</p>}
    </>
  );
}
