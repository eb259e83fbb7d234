package docsite

import (
	"maps"

	"google.golang.org/protobuf/reflect/protoreflect"
)

const tusVersion = "1.0.0"

var (
	textSchema   = scalarSchema(protoreflect.StringKind)
	numberSchema = scalarSchema(protoreflect.Int64Kind)
	binarySchema = object{"type": "string", "format": "binary"}

	userHeader     = parameter("header", "Kith-User", textSchema, "With a server key, the ID of the user to act as.")
	tusHeader      = parameter("header", "Tus-Resumable", object{"type": "string", "enum": []string{tusVersion}}, "The version of the tus protocol.")
	checksumHeader = parameter("header", "Upload-Checksum", textSchema, "`sha1` or `sha256`, a space, and the base64 checksum of the request body.")

	// downloadError declares no content, because some generators decode every response of an operation as
	// text if one of them is JSON.
	downloadError = object{"description": "An error. The body is a Problem, as application/problem+json."}

	uploadHeaders = object{
		"Upload-Offset":  object{"schema": numberSchema, "description": "The number of bytes received. The upload is complete when this equals Upload-Length."},
		"Upload-Length":  object{"schema": numberSchema, "description": "The size of the file in bytes."},
		"Upload-Expires": object{"schema": textSchema, "description": "When the unfinished upload is deleted, as an HTTP date."},
	}
)

// filePaths returns the OpenAPI paths for uploads and downloads, which internal/service/files serves.
func filePaths() object {
	ref := requiredParameter("path", "ref", textSchema, "The file's ref.")
	id := requiredParameter("path", "id", textSchema, "The ID from EncryptedFiles.Begin.")
	upload := resumeOperations("Upload", "Files", ref)
	upload["delete"] = fileOperation("deleteUpload", "Files", "Cancels an upload, or deletes the uploaded file.",
		object{"204": object{"description": "The file was deleted."}}, ref, tusHeader)
	download := downloadOperation("downloadFile", "Files", ref,
		parameter("query", "conversation_id", numberSchema, "The conversation that contains the file. The file's owner can omit it."),
		parameter("query", "seq", numberSchema, "The message that contains the file."),
		parameter("query", "user_id", textSchema, "The user whose profile photo this is."),
		parameter("query", "case_id", numberSchema, "The case that has the file as evidence."),
		parameter("query", "size", object{"type": "string", "enum": []string{"small", "medium"}}, "Selects a thumbnail of 320 or 1280 pixels."),
		parameter("query", "download", object{"type": "boolean", "enum": []bool{true}}, "Makes browsers save the file instead of displaying it."),
		parameter("query", "link", textSchema, "Part of the URL from Files.Link. It replaces the token."),
	)
	return object{
		"/v1/uploads":                object{"post": uploadOperation()},
		"/v1/uploads/{ref}":          upload,
		"/v1/files/{ref}":            object{"get": download},
		"/v1/encrypted-uploads/{id}": resumeOperations("EncryptedUpload", "EncryptedFiles", id),
		"/v1/encrypted-files/{id}":   object{"get": downloadOperation("downloadEncryptedFile", "EncryptedFiles", id)},
	}
}

func uploadOperation() object {
	headers := maps.Clone(uploadHeaders)
	headers["Location"] = object{"schema": textSchema, "description": "The path at which the upload can be resumed."}
	created := object{
		"description": "The upload was created.",
		"headers":     headers,
		"content":     content("application/json", record(object{"ref": textSchema}, "ref")),
	}
	op := fileOperation("uploadFile", "Files", "Uploads a file, or starts a resumable upload.", object{"201": created},
		parameter("query", "filename", textSchema, "The file's name."),
		parameter("query", "filetype", textSchema, "The file's MIME type."),
		parameter("query", "original", scalarSchema(protoreflect.BoolKind),
			"Stores the file unchanged, including location data. It can then be sent only as a document."),
		parameter("header", "Upload-Length", numberSchema, "The size of the whole file in bytes. Defaults to Content-Length."),
		parameter("header", "Upload-Metadata", textSchema, "The query parameters as tus metadata: comma-separated pairs of a key and a base64 value."),
		parameter("header", "Idempotency-Key", textSchema, "Makes a retry return the same upload."),
		checksumHeader, tusHeader,
	)
	op["description"] = "Send the file as the body, and then pass the returned `ref` in a message's media. For a resumable upload (tus " + tusVersion +
		"), set Upload-Length, and send the remaining bytes with resumeUpload."
	op["requestBody"] = object{"content": content("application/octet-stream", binarySchema)}
	return op
}

// resumeOperations returns the HEAD and PATCH operations of tus.
func resumeOperations(noun, tag string, id object) object {
	state := object{"description": "The state of the upload.", "headers": uploadHeaders}
	head := fileOperation("get"+noun+"Offset", tag, "Returns the offset at which to resume an upload.",
		object{"200": state, "default": object{"description": "An error."}}, id, tusHeader)
	patch := fileOperation("resume"+noun, tag, "Appends bytes to an upload.", object{"204": state},
		id, requiredParameter("header", "Upload-Offset", numberSchema, "The number of bytes that the server has received so far."), checksumHeader, tusHeader)
	patch["requestBody"] = object{"required": true, "content": content("application/offset+octet-stream", binarySchema)}
	return object{"head": head, "patch": patch}
}

func downloadOperation(id, tag string, parameters ...object) object {
	file := content("application/octet-stream", binarySchema) // Some generators treat "*/*" as JSON.
	return fileOperation(id, tag, "Downloads a file, or a byte range of it.", object{
		"200":     object{"description": "The file. Content-Type is its actual type, such as image/jpeg.", "content": file},
		"default": downloadError,
		"206":     object{"description": "The requested range.", "content": file, "headers": object{"Content-Range": object{"schema": textSchema}}},
	}, append(parameters, parameter("header", "Range", textSchema, "One byte range, such as `bytes=0-1023`."))...)
}

func fileOperation(id, tag, summary string, responses object, parameters ...object) object {
	if responses["default"] == nil {
		responses["default"] = problemResponse("An error.")
	}
	return object{
		"operationId": id, "tags": []string{tag}, "summary": summary, "externalDocs": object{"url": home + "/files"},
		"parameters": append(parameters, userHeader), "responses": responses,
	}
}

func parameter(in, name string, schema object, description string) object {
	return object{"in": in, "name": name, "schema": schema, "description": description}
}

func requiredParameter(in, name string, schema object, description string) object {
	p := parameter(in, name, schema, description)
	p["required"] = true
	return p
}
