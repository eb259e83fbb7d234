// Package media detects file types and strips metadata from images, videos and audio.
//
// Sniff detects a file's type from its content alone. Only an Image, Sound or Video is safe to serve
// inline, because browsers display these formats without running code.
//
// Cleaner.Image is lossless: it copies allowlisted segments and never re-encodes. Parsing also yields the
// dimensions, so decompression bombs are rejected before decoding. Only the cleaned bytes are decoded, to
// generate the thumbnails and the placeholder.
//
// Cleaner.InPlace overwrites the metadata of MP4, QuickTime, HEIF, AVIF, WebM, Matroska, Ogg, MP3, AAC, WAV
// and FLAC files. This requires no decoder, keeps offsets valid, and avoids copying large files. Photos and
// videos in other formats are Uncleanable.
//
// Cleaning removes the metadata that devices add. It does not stop a sender from hiding data in pixels,
// compressed data or a color profile. Documents keep their metadata.
//
// Cleaning uses allowlists because devices keep finding new places for locations. Raw images cannot be cleaned, because
// they depend on their maker notes. There is no HEIC or AVIF decoder: the available one embeds LGPL code, and needs
// seconds and almost 500 MiB for one photo, so the web client converts these images.
package media
