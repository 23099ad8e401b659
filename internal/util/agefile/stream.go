package agefile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"

	"filippo.io/age"
	"filippo.io/age/armor"
	"golang.org/x/text/transform"
)

const (
	// Suffix is added to the name of an encrypted file.
	Suffix = ".age"

	magic     = "age-encryption.org/"
	headBytes = 512 // room for blank lines before the armor
)

var (
	// ErrNoIdentity means that a file is encrypted, and that no identity was given.
	ErrNoIdentity    = errors.New("the file is encrypted with age; name the file of its private key with --identity")
	errWrongIdentity = errors.New("no --identity fits the file: it is encrypted to other keys, or its header was altered")
	errPassphrase    = errors.New("the file is encrypted with a passphrase, not to a key; pipe it from age -d")
	// ErrDamaged stands for both causes because a chunk that is cut fails its authentication like an altered one.
	ErrDamaged = errors.New("the encrypted file is cut off or was altered")
)

// Suffix returns what is added to the name of a file that Encrypt writes.
func (r Recipients) Suffix() string {
	if len(r) == 0 {
		return ""
	}
	return Suffix
}

// Encrypt passes the output of write to dst, encrypted if there are recipients. If write fails,
// the last chunk is withheld, so that the output cannot be taken for a whole file.
func (r Recipients) Encrypt(dst io.Writer, write func(io.Writer) error) error {
	if len(r) == 0 {
		return write(dst)
	}
	w, err := age.Encrypt(dst, r...)
	if err != nil {
		return err
	}
	if err := write(w); err != nil {
		return err
	}
	return w.Close()
}

// IsEncrypted reports whether head is the beginning of a file of age, binary or armored.
func IsEncrypted(head []byte) bool { return bytes.HasPrefix(head, []byte(magic)) || isArmored(head) }

func isArmored(head []byte) bool {
	text, _, _ := transform.Bytes(byteOrderMark(), head) // head may end inside a character
	return bytes.HasPrefix(bytes.TrimSpace(text), []byte(armor.Header))
}

// Decrypt returns the content of src, decrypted with one of the identities in the files if it is
// encrypted. Each byte that the reader returns is authenticated, but only io.EOF shows that the
// content is whole.
func Decrypt(src io.Reader, identityFiles []string) (_ io.Reader, wasEncrypted bool, _ error) {
	identities, err := ReadIdentities(identityFiles)
	if err != nil {
		return nil, false, err
	}
	return identities.Decrypt(src)
}

// Decrypt is like the function Decrypt, for a caller that reads many files.
func (identities Identities) Decrypt(src io.Reader) (_ io.Reader, wasEncrypted bool, err error) {
	raw := &source{r: src}
	buffered := bufio.NewReader(raw)
	head, _ := buffered.Peek(headBytes) // raw has the error
	var in io.Reader = buffered
	switch {
	case raw.failure != nil:
		return nil, false, raw.failure
	case !IsEncrypted(head):
		return in, false, nil
	case len(identities) == 0:
		return nil, true, ErrNoIdentity
	case isArmored(head):
		in = armor.NewReader(transform.NewReader(in, byteOrderMark()))
	}
	if in, err = age.Decrypt(in, identities...); err != nil {
		return nil, true, raw.explain(err)
	}
	// Damage in the first chunk is reported here, or the caller would see a file of an unknown kind.
	plain := bufio.NewReader(plaintext{in, raw})
	if _, err := plain.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return nil, true, err
	}
	return plain, true, nil
}

// source remembers why reading has failed, so that a broken download is not blamed on the file.
type source struct {
	r       io.Reader
	failure error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF { // a wrapped EOF is a failure
		s.failure = err
	}
	return n, err
}

// explain replaces an error of the library, which may quote any amount of a damaged file.
func (s *source) explain(err error) error {
	mismatch, ok := errors.AsType[*age.NoIdentityMatchError](err)
	switch {
	case s.failure != nil:
		return s.failure
	case !ok:
		return ErrDamaged
	case slices.Contains(mismatch.StanzaTypes, "scrypt"):
		return errPassphrase
	}
	return errWrongIdentity
}

// plaintext is the library's reader with explained errors.
type plaintext struct {
	r   io.Reader
	raw *source
}

func (t plaintext) Read(p []byte) (int, error) {
	n, err := t.r.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is a failure
		err = t.raw.explain(err)
	}
	return n, err
}
