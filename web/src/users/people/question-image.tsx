// The image of a friend verification question.

import type { FilePlace } from '@kith/sdk/types';
import { useObjectUrl } from '../../messaging/files/common.tsx';
import { useFile } from '../../messaging/files/fetch.ts';
import { strings as fileStrings } from '../../messaging/files/strings.ts';
import { strings } from './strings.ts';

/** QuestionImage shows a local file if there is one, and otherwise the uploaded image at `place`. */
export function QuestionImage({ place, file }: { place: FilePlace; file?: File }) {
  const { url, trouble } = useFile(place.ref ? place : undefined, 'medium');
  const src = useObjectUrl(file) ?? url;
  if (src) return <img src={src} alt={strings.questionImage} />;
  return trouble ? <span class="small soft">{fileStrings.troubles[trouble]}</span> : null;
}
