// Package pemfile reads certificates, keys and revocation lists, in PEM or DER, however an editor
// or a shell has saved them. Its errors say what is wrong with a file; callers add the name.
package pemfile

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const begin, end = "-----BEGIN ", "-----END "

// ErrCutOff is the error of a file that ends inside a block, as one does while it is written.
var ErrCutOff = errors.New("the last PEM block is cut off")

// block is a PEM block, or the reason why it cannot be decoded.
type block struct {
	*pem.Block
	line int
	err  error
}

// Read returns the content of the blocks of one type, at least one. A file that is not PEM is
// returned whole, as DER.
func Read(path, kind string) ([][]byte, error) {
	blocks, err := readBlocks(path, kind)
	if err != nil {
		return nil, err
	}
	contents := make([][]byte, len(blocks))
	for i, b := range blocks {
		if b.err != nil {
			return nil, b.err
		}
		contents[i] = b.Bytes
	}
	return contents, nil
}

// readBlocks returns the blocks whose type ends in kind and the damaged ones, at least one.
func readBlocks(path, kind string) ([]block, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text := plainText(data)
	all := split(text)
	switch {
	case len(data) == 0:
		return nil, errors.New("the file is empty")
	case strings.Contains(text, "-\x00-\x00-\x00-\x00-"): // those blocks would be skipped in silence
		return nil, errors.New("the file has UTF-16 without a byte order mark at its start; save it as UTF-8")
	case len(all) == 0 && isPKCS12(data):
		return nil, errors.New("this is a PKCS #12 archive; convert it to PEM with openssl pkcs12 -noenc")
	case len(all) == 0 && data[0] != asn1Sequence:
		return nil, errors.New("the file is neither PEM nor DER")
	case len(all) == 0:
		return []block{{Block: &pem.Block{Type: kind, Bytes: data}, line: 1}}, nil
	}
	var blocks []block
	for _, b := range all {
		if b.err != nil || b.Type == kind || (kind == privateKey || kind == publicKey) && strings.HasSuffix(b.Type, " "+kind) {
			blocks = append(blocks, b)
		}
	}
	if len(blocks) == 0 {
		return nil, fmt.Errorf("there is no PEM block of type %s; the first is %q", kind, all[0].Type)
	}
	return blocks, nil
}

const asn1Sequence = 0x30

// isPKCS12 looks for the version, 3, at the start of the outer sequence (RFC 7292 §4).
func isPKCS12(der []byte) bool {
	return len(der) > 8 && der[0] == asn1Sequence && bytes.Contains(der[2:8], []byte{2, 1, 3, asn1Sequence})
}

// plainText undoes what Windows and cat do to PEM. The second of two joined files may have its own byte order mark.
func plainText(data []byte) string {
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // decoders replace what is invalid
	text := strings.ReplaceAll(string(decoded), "\ufeff", "")
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "-----"+begin, "-----\n"+begin).Replace(text)
}

// split decodes each block by itself, because pem.Decode passes over a damaged one in silence.
func split(text string) (blocks []block) {
	var open strings.Builder // the lines of the last block, until its end
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, begin) {
			open.Reset()
			blocks = append(blocks, block{line: number, err: fmt.Errorf("the PEM block in line %d is damaged", number)})
		} else if open.Len() == 0 || line == "" {
			continue
		}
		open.WriteString(line + "\n")
		if strings.HasPrefix(line, end) {
			if decoded, _ := pem.Decode([]byte(open.String())); decoded != nil {
				last := &blocks[len(blocks)-1]
				last.Block, last.err = decoded, nil
			}
			if strings.HasSuffix(line, "-----") {
				open.Reset()
			}
		}
	}
	if open.Len() > 0 {
		blocks[len(blocks)-1].err = ErrCutOff
	}
	return blocks
}
