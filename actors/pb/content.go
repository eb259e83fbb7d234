package pb

// TextContent returns a text as the content of a message.
func TextContent(text string, entities ...*TextEntity) *Content {
	return &Content{Type: &Content_Text{Text: &Text{Text: text, Entities: entities}}}
}
