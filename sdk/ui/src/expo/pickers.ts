import { KithError } from '@kith/sdk';
import { getDocumentAsync } from 'expo-document-picker';
import { Directory, File } from 'expo-file-system';
import * as ImagePicker from 'expo-image-picker';
import { PermissionDeniedError, type Picker } from '../platform.js';

/** A picked file is read into memory, because React Native's Blob cannot be read in parts. */
const maxFileMiB = 100;

const photoOptions: ImagePicker.ImagePickerOptions = {
  mediaTypes: 'images',
  quality: 0.8,
  // Makes iOS convert HEIC, which most browsers cannot show.
  preferredAssetRepresentationMode: ImagePicker.UIImagePickerPreferredAssetRepresentationMode.Compatible,
};

function read(uri: string) {
  const file = new File(uri);
  if (file.size > maxFileMiB * 2 ** 20) throw new KithError('too_large', `the file is larger than ${maxFileMiB} MiB`);
  return file.bytes();
}

async function readPhoto({ assets }: ImagePicker.ImagePickerResult) {
  const photo = assets?.[0];
  if (!photo) return undefined;
  return {
    data: await read(photo.uri),
    name: photo.fileName ?? 'photo.jpg',
    mime: photo.mimeType ?? 'image/jpeg',
    width: photo.width || undefined,
    height: photo.height || undefined,
  };
}

/** The system's photo picker needs no permission. */
export const pickPhoto: Picker = async () => readPhoto(await ImagePicker.launchImageLibraryAsync(photoOptions));

export const takePhoto: Picker = async () => {
  const { granted } = await ImagePicker.requestCameraPermissionsAsync();
  if (!granted) throw new PermissionDeniedError('camera access is denied');
  return readPhoto(await ImagePicker.launchCameraAsync(photoOptions));
};

/** saveFile writes a file into a folder that the user picks, so that no decrypted copy stays in the app's cache. */
export async function saveFile(bytes: Uint8Array, name: string) {
  const directory = await Directory.pickDirectoryAsync().catch((error) => {
    if (!/cancel/i.test(`${error?.code} ${error}`)) throw error;
  });
  directory?.createFile(name.replace(/^\.+|[/\\]/g, '_'), 'application/octet-stream').write(bytes);
}

export const pickFile: Picker = async () => {
  const file = (await getDocumentAsync({ copyToCacheDirectory: true })).assets?.[0];
  return file && { data: await read(file.uri), name: file.name, mime: file.mimeType ?? 'application/octet-stream' };
};
