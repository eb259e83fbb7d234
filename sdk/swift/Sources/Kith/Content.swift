import Foundation

extension API.Content {
    /// The text or caption, with its entities. It is empty for other content.
    public var formattedText: API.Text {
        if let image { return API.Text(text: image.caption, entities: image.captionEntities) }
        if let video { return API.Text(text: video.caption, entities: video.captionEntities) }
        if let voice { return API.Text(text: voice.caption, entities: voice.captionEntities) }
        if let file { return API.Text(text: file.caption, entities: file.captionEntities) }
        if let album { return API.Text(text: album.caption, entities: album.captionEntities) }
        return text ?? post?.text ?? API.Text()
    }

    /// Whether the content is data for apps, which a timeline does not show.
    var isQuiet: Bool { custom?.quiet == true || encrypted?.quiet == true }

    var fileRef: String { (image?.media ?? video?.media ?? voice?.media ?? file?.media)?.ref ?? "" }

    /// Compares the parts of content that the server does not fill in.
    func matches(_ other: API.Content) -> Bool {
        fieldsPresent == other.fieldsPresent && formattedText.text == other.formattedText.text && fileRef == other.fileRef
    }

    private var fieldsPresent: [Bool] {
        [text != nil, sticker != nil, link != nil, location != nil, contact != nil, custom != nil, album != nil]
    }

    /// Replaces the text or caption, and keeps any media.
    func withText(_ newText: String) throws -> API.Content {
        var content = self
        if text != nil {
            content.text = API.Text(text: newText)
        } else if post != nil {
            content.post?.text = API.Text(text: newText)
        } else if image != nil {
            content.image?.caption = newText
            content.image?.captionEntities = []
        } else if video != nil {
            content.video?.caption = newText
            content.video?.captionEntities = []
        } else if voice != nil {
            content.voice?.caption = newText
            content.voice?.captionEntities = []
        } else if file != nil {
            content.file?.caption = newText
            content.file?.captionEntities = []
        } else if album != nil {
            content.album?.caption = newText
            content.album?.captionEntities = []
        } else {
            throw KithError(.invalid, "the message has no text or caption")
        }
        return content
    }

    func withMedia(_ media: API.Media) throws -> API.Content {
        guard image != nil || video != nil || voice != nil || file != nil else {
            throw KithError(.invalid, "the content must be an image, a video, a voice message or a file")
        }
        var content = self
        content.image?.media = media
        content.video?.media = media
        content.voice?.media = media
        content.file?.media = media
        return content
    }
}

/// Entities count UTF-16 code units, but Swift's strings count characters. For example, 👍 is one character and two units.
extension API.TextEntity {
    /// Creates an entity for a range of `text`. See "Format text" in docs/api.md for the types and their values.
    public init(type: String, range: Range<String.Index>, in text: String, value: String = "") {
        let units = NSRange(range, in: text)
        self.init(type: type, offset: units.location, length: units.length, value: value)
    }

    /// Returns the entity's range in `text`, or nil if it is out of bounds or splits a Unicode scalar.
    public func range(in text: String) -> Range<String.Index>? {
        let count = text.utf16.count
        guard offset >= 0, length >= 0, length <= count - offset else { return nil }
        let start = String.Index(utf16Offset: offset, in: text)
        let end = String.Index(utf16Offset: offset + length, in: text)
        guard start.samePosition(in: text.unicodeScalars) != nil, end.samePosition(in: text.unicodeScalars) != nil else { return nil }
        return start..<end
    }
}

extension API.PushNotification {
    /// Parses the payload of an APNs or PushKit notification. It returns nil if Kith did not send it. See docs/push.md.
    ///
    /// - Parameter userInfo: `UNNotificationContent.userInfo` or `PKPushPayload.dictionaryPayload`.
    public init?(userInfo: [AnyHashable: Any]) {
        guard let payload = userInfo["kith"], JSONSerialization.isValidJSONObject(payload),
            let json = try? JSONSerialization.data(withJSONObject: payload),
            let notification = try? JSON.decode(Self.self, from: json)
        else { return nil }
        self = notification
    }

    /// Whether this notification replaces or retracts `displayed`, which the app should then remove.
    public func supersedes(_ displayed: API.PushNotification) -> Bool {
        tag == displayed.tag && (type != "retract" || displayed.seq <= seq)
    }
}
