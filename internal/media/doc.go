// Package media detects file types and strips metadata from images and videos.
//
// Sniff looks only at the content, and recognizes only formats that browsers display without
// running code. Everything else is a Document and must be served as a download.
//
// Cleaner.Image is lossless: it copies the segments on an allowlist and never re-encodes. Parsing
// also yields the dimensions, so decompression bombs are rejected before decoding. The decoder sees
// only the cleaned bytes; its pixels are used for the thumbnails and the placeholder.
//
// Cleaner.Video overwrites the metadata of an MP4 or QuickTime file in place, so offsets stay valid
// and large files are not copied.
//
// Cleaning removes the metadata that devices add. It does not stop a sender from hiding data in
// pixels, compressed data or a colour profile. Documents, WebM, Ogg, MP3, WAV and FLAC keep their
// tags. SpeechOf strips them from a recording that is sent to another server.
package media
