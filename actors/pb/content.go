package pb

// TextContent returns the Content of a text message.
func TextContent(text string, entities ...*TextEntity) *Content {
	return &Content{Type: &Content_Text{Text: &Text{Text: text, Entities: entities}}}
}

// Caption returns the caption of c, which may be empty, or nil if c cannot have one.
func (c *Content) Caption() *Text {
	if text, entities := c.captionFields(); text != nil {
		return &Text{Text: *text, Entities: *entities}
	}
	return nil
}

// SetCaption replaces the caption of c. It does nothing if c cannot have one.
func (c *Content) SetCaption(caption *Text) {
	if text, entities := c.captionFields(); text != nil {
		*text = caption.GetText()
		*entities = caption.GetEntities()
	}
}

func (c *Content) captionFields() (*string, *[]*TextEntity) {
	switch {
	case c.GetImage() != nil:
		return &c.GetImage().Caption, &c.GetImage().CaptionEntities
	case c.GetVideo() != nil:
		return &c.GetVideo().Caption, &c.GetVideo().CaptionEntities
	case c.GetVoice() != nil:
		return &c.GetVoice().Caption, &c.GetVoice().CaptionEntities
	case c.GetFile() != nil:
		return &c.GetFile().Caption, &c.GetFile().CaptionEntities
	case c.GetAlbum() != nil:
		return &c.GetAlbum().Caption, &c.GetAlbum().CaptionEntities
	}
	return nil, nil
}
