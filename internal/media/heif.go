package media

import (
	"cmp"
	"iter"
	"slices"
)

// HEIF (ISO/IEC 23008-12), which includes HEIC and AVIF, stores images and metadata as items of a meta box.
// Package mp4 has no types for the item boxes. See ISO/IEC 14496-12, section 8.11.

var (
	// codedItems and derivedItems are the item types that are kept. JPEG items are not, because they can hold their own Exif data.
	codedItems   = []string{"hvc1", "hvt1", "lhv1", "av01", "avc1", "vvc1", "j2k1", "unci"}
	derivedItems = []string{"grid", "iden", "iovl", "tmap", "sato"}
	// metadataProperties hold descriptions, times and vendor data. Other item properties may be needed for decoding.
	metadataProperties = []string{"udes", "altt", "crtt", "mdft", "uuid", "free", "skip"}
)

// blankItems blanks all items of a meta box that are not images, and returns the extents of the images.
func (p *mp4Parser) blankItems(meta mp4Box) (images []span) {
	isImage, anyCoded := p.imageItems(p.find(meta, "iinf"))
	if pitm := p.find(meta, "pitm"); pitm.name != "" && p.heif {
		if version, fields := p.fullBox(pitm); !anyCoded || !isImage[p.take(fields, idBytes(version > 0))] {
			p.refuse("unknown primary image format")
		}
	}
	for property := range p.boxes(p.find(meta, "iprp", "ipco")) {
		if slices.Contains(metadataProperties, property.name) {
			p.free(property)
		}
	}
	for id, extent := range p.extents(meta) {
		end := p.mediaEnd(extent.from)
		if !isImage[id] {
			p.blank(extent.from, min(extent.to, end))
			continue
		}
		if extent.from == extent.to { // A length of zero means all remaining data.
			extent.to = end
		}
		if extent.to > end || end == extent.from {
			p.refuse("an image lies outside the media data")
		}
		images = append(images, extent)
	}
	return images
}

// imageItems returns the IDs of the image items, and blanks all item names. It changes the type of
// non-image items to "free" so that readers skip them, because libavif rejects a file whose Exif item is
// all zeros.
func (p *mp4Parser) imageItems(iinf mp4Box) (isImage map[uint64]bool, anyCoded bool) {
	isImage = map[uint64]bool{}
	version, _ := p.fullBox(iinf)
	for entry := range p.named(iinf.skip(4+idBytes(version > 0)), "infe") {
		version, fields := p.fullBox(entry)
		id := p.take(fields, idBytes(version > 2))
		p.take(fields, 2) // item_protection_index
		if version >= 2 {
			itemType := string(big.AppendUint32(nil, uint32(p.take(fields, 4))))
			coded := slices.Contains(codedItems, itemType)
			isImage[id] = coded || slices.Contains(derivedItems, itemType)
			anyCoded = anyCoded || coded
			if !isImage[id] {
				p.patch(fields.from-4, "free")
			}
		}
		p.blank(fields.from, fields.to)
	}
	return isImage, anyCoded
}

// extents yields the item ID and file range of each extent in a meta box's iloc.
func (p *mp4Parser) extents(meta mp4Box) iter.Seq2[uint64, span] {
	const inIdat = 1 // construction_method; 0 is a file offset, and 2 an offset in another item
	return func(yield func(uint64, span) bool) {
		idat := p.find(meta, "idat")
		version, fields := p.fullBox(p.find(meta, "iloc"))
		widths := int64(p.take(fields, 2))
		offsetBytes := widths >> 12
		lengthBytes := widths >> 8 & 15
		baseBytes := widths >> 4 & 15
		indexBytes := widths & 15
		methodBytes := int64(2)
		if version == 0 {
			indexBytes, methodBytes = 0, 0
		}
		for items := p.take(fields, idBytes(version > 1)); items > 0 && p.count(1); items-- {
			id := p.take(fields, idBytes(version > 1))
			method := p.take(fields, methodBytes) & 15
			dataReference := p.take(fields, 2)
			if version > 2 || method > inIdat || dataReference != 0 {
				p.refuse("an item is stored in another item or file")
			}
			base := p.clamp(p.take(fields, baseBytes))
			if method == inIdat {
				base += idat.body
			}
			for n := p.take(fields, 2); n > 0 && p.count(1); n-- {
				p.take(fields, indexBytes)
				from := base + p.clamp(p.take(fields, offsetBytes))
				if !yield(id, span{from, from + p.clamp(p.take(fields, lengthBytes))}) {
					return
				}
			}
		}
	}
}

// blankMediaExcept blanks all media data outside the images, because editors leave unreferenced metadata there.
func (p *mp4Parser) blankMediaExcept(images []span) {
	slices.SortFunc(images, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, data := range p.media {
		at := data.from
		for ; len(images) > 0 && images[0].from < data.to; images = images[1:] {
			p.blank(at, images[0].from)
			at = max(at, images[0].to)
		}
		p.blank(at, data.to)
	}
}

// fullBox returns the version of a box, and the fields after its flags.
func (p *mp4Parser) fullBox(b mp4Box) (version uint64, fields *span) {
	fields = &span{b.body, b.end}
	return p.take(fields, 4) >> 24, fields
}

// idBytes returns the width of an item ID or count. Newer box versions use 4 bytes instead of 2.
func idBytes(wide bool) int64 {
	if wide {
		return 4
	}
	return 2
}
