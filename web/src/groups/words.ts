// The words of roles, requests, links and the admin log. They are loaded with their screens, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import './moderation.css';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
