package pb

// TextContent returns the Content of a text message.
func TextContent(text string, entities ...*TextEntity) *Content {
	return &Content{Type: &Content_Text{Text: &Text{Text: text, Entities: entities}}}
}
