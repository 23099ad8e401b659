package treefile

import "cmp"

// keyText is a key as a string, or in a buffer.
type keyText interface{ string | []byte }

// CompareKeys orders clean keys depth first, with names in byte order, except that the numbers
// which name the items of a list are compared as numbers.
func CompareKeys[T keyText](a, b T) int {
	start := commonPrefix(a, b)
	for start > 0 && a[start-1] != '/' {
		start--
	}
	x, y := firstName(a[start:]), firstName(b[start:])
	switch xNumber, yNumber := isNumber(x), isNumber(y); {
	case string(x) == string(y): // one is the directory of the other
		return cmp.Compare(len(a), len(b))
	case xNumber && yNumber && len(x) != len(y):
		return cmp.Compare(len(x), len(y))
	case xNumber && !yNumber: // all numbers stand where 0 does, which keeps the order transitive
		return sign("0" < string(y))
	case yNumber && !xNumber:
		return sign(string(x) < "0")
	}
	return sign(string(x) < string(y))
}

func sign(less bool) int {
	if less {
		return -1
	}
	return 1
}

func commonPrefix[T keyText](a, b T) (length int) {
	for length < len(a) && length < len(b) && a[length] == b[length] {
		length++
	}
	return length
}

func firstName[T keyText](path T) T {
	for i := range len(path) {
		if path[i] == '/' {
			return path[:i]
		}
	}
	return path
}

// isNumber reports whether name is decimal digits without a leading zero.
func isNumber[T keyText](name T) bool {
	for i := range len(name) {
		if name[i] < '0' || name[i] > '9' {
			return false
		}
	}
	return len(name) == 1 || len(name) > 1 && name[0] != '0'
}
