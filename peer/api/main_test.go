package api_test

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"testing"
)

// shortParallel is how many tests run at once with -short. They wait for timeouts, and hardly use a processor.
const shortParallel = 8

func TestMain(m *testing.M) {
	flag.Parse()
	parallel := flag.Lookup("test.parallel").Value
	isDefault := parallel.String() == strconv.Itoa(runtime.GOMAXPROCS(0))
	if testing.Short() && isDefault {
		if err := parallel.Set(strconv.Itoa(max(shortParallel, runtime.GOMAXPROCS(0)))); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}
