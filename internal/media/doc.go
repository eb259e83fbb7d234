// Package media tells what a file is, and takes the metadata out of pictures and films.
//
// Sniff looks only at the content, and knows only what browsers show without running anything.
// All else is a Document, which must be served as a download.
//
// Cleaner.Image loses no quality, because it never encodes the picture again. It walks the
// segments of the file and notes those that are on a list of what is needed to show it. The walk
// also finds the size, so a bomb is refused before a decoder sees it. The decoder gets only the
// cleaned bytes, so it cannot find a segment that the walk has not judged. Its pixels give the
// thumbnails and the placeholder.
//
// Cleaner.Video overwrites the metadata of an MP4 or QuickTime file where it is, so that no offset in
// the file changes and a large film is not copied.
//
// Cleaning protects people from what their devices add. It does not stop a sender who wants to
// hide something in the pixels, in the compressed data or in a colour profile. Documents, WebM,
// Ogg, MP3, WAV and FLAC keep their tags. SpeechOf leaves those out of a recording that goes to another server.
package media
