// File input by picker, paste or drag and drop. It is in the initial bundle because browsers open the file
// picker only in direct response to a click.

export function openFilePicker(accept: string, multiple: boolean, take: (files: File[]) => void) {
  openPicker({ accept, multiple }, take);
}

/** openFolderPicker passes all the files below a folder to `take`. */
export const openFolderPicker = (take: (files: File[]) => void) => openPicker({ webkitdirectory: true }, take);

function openPicker(
  options: { accept?: string; multiple?: boolean; webkitdirectory?: boolean },
  take: (files: File[]) => void,
) {
  const id = 'file-picker';
  const input = Object.assign(document.createElement('input'), { type: 'file', id, hidden: true }, options);
  // On iOS, an input outside the document can be garbage collected while its picker is open.
  document.getElementById(id)?.remove();
  document.body.append(input);
  input.onchange = () => {
    if (input.files!.length) take([...input.files!]);
  };
  input.click();
}

/** filesOf returns the files of a paste or drag, or undefined if it is text. They are listed only once they are dropped. */
export function filesOf(e: ClipboardEvent | DragEvent): File[] | undefined {
  const data = 'clipboardData' in e ? e.clipboardData : e.dataTransfer;
  const has = (type: string) => data?.types.includes(type);
  const isCopiedText = e.type === 'paste' && has('text/html') && has('text/plain'); // Office apps attach an image of it.
  return has('Files') && !isCopiedText ? [...data!.files] : undefined;
}
