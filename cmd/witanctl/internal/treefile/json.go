package treefile

import (
	"bytes"
	"io"

	"github.com/witan-kv/witan/internal/flatten"
)

func jsonSyntax(in io.Reader) syntax { return flatten.JSON(in, encodingAdvice) }

// CheckJSON returns an error with the line unless data is one JSON document whose maps have a few
// names, each once. A decoder would take the last of two and drop the other.
func CheckJSON(data []byte) error {
	var check visitor
	check = func(_ string, v value) error {
		switch v.Kind {
		case mapping:
			return v.Fields(check)
		case list:
			return v.Each(check)
		}
		return nil
	}
	return jsonSyntax(bytes.NewReader(data))(func(root value) error { return check("", root) })
}
