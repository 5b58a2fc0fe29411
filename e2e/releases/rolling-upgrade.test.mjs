import { it } from 'node:test';
import { latestRelease } from './releases.mjs';
import { rolling } from './upgrade-cases.mjs';

it(`a rolling upgrade from ${latestRelease.version} fails no request`, (t) => rolling(t, latestRelease));
