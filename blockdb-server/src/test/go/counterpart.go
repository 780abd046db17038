// The other side of BlockDB's tiles and witnesses. Notes, trees and tiles are those of golang.org/x/mod/sumdb.
// It speaks HTTP by hand, because net/http takes long to compile.
//
//	counterpart tiles ADDRESS PREFIX KEY   reads a tiled log
//	counterpart key                        prints the key of the log below
//	counterpart log ADDRESS WITNESS_KEY    submits to a witness
//	counterpart witness LOG_KEY            is a witness of version 1.0.0; prints its key and address
package main

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

const logName = "example.com/go-log"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect[T comparable](wanted, found T) {
	if wanted != found {
		panic(fmt.Sprint("expected ", wanted, ", found ", found))
	}
}

func ask(address, method, path, body string) (status, answer string) {
	conn := must(net.Dial("tcp", address))
	defer conn.Close()
	fmt.Fprintf(conn, "%s %s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s", method, path, len(body), body)
	head, answer, _ := strings.Cut(string(must(io.ReadAll(conn))), "\r\n\r\n")
	return head[9:12], answer
}

func treeOf(signed *note.Note) tlog.Tree {
	lines := strings.Split(signed.Text, "\n")
	return tlog.Tree{N: must(strconv.ParseInt(lines[1], 10, 64)), Hash: must(tlog.ParseHash(lines[2]))}
}

func open(text, key string) (*note.Note, error) {
	return note.Open([]byte(text), note.VerifierList(must(note.NewVerifier(key))))
}

// ---- A reader of tiles

type tiled struct{ address, prefix string }

func (t tiled) get(path string) []byte {
	status, body := ask(t.address, "GET", t.prefix+"/"+path, "")
	expect(path+" 200", path+" "+status)
	return []byte(body)
}

func (t tiled) tile(tile tlog.Tile) []byte {
	return t.get(strings.Replace(strings.Replace(tile.Path(), "tile/8/", "tile/", 1), "data", "entries", 1))
}

func (tiled) Height() int                     { return 8 }
func (tiled) SaveTiles([]tlog.Tile, [][]byte) {}

func (t tiled) ReadTiles(tiles []tlog.Tile) (data [][]byte, err error) {
	for _, tile := range tiles {
		data = append(data, t.tile(tile))
	}
	return data, nil
}

// readTiles proves the headers of the first and the last two bundles.
func readTiles(log tiled, key string) {
	tree := treeOf(must(open(string(log.get("checkpoint")), key)))
	hashes := tlog.TileHashReader(tree, log)
	last, proved := (tree.N-1)/256, 0
	for _, n := range []int64{0, last - 1, last} {
		var indexes []int64
		for height := n * 256; height < tree.N && len(indexes) < 256; height++ {
			indexes = append(indexes, tlog.StoredHashIndex(0, height))
		}
		bundle := log.tile(tlog.Tile{H: 8, L: -1, N: n, W: len(indexes)})
		for _, hash := range must(hashes.ReadHashes(indexes)) {
			end := 2 + int(binary.BigEndian.Uint16(bundle))
			expect(hash, tlog.RecordHash(bundle[2:end]))
			bundle, proved = bundle[end:], proved+1
		}
		expect(0, len(bundle))
	}
	fmt.Println(proved, "headers of", tree.N)
}

// ---- Cosignatures, as a verifier and a signer of notes

type cosigner struct {
	name    string
	public  ed25519.PublicKey
	private ed25519.PrivateKey
}

func (c cosigner) Name() string { return c.name }

func (c cosigner) KeyHash() uint32 {
	hash := sha256.Sum256(append([]byte(c.name+"\n\x04"), c.public...))
	return binary.BigEndian.Uint32(hash[:])
}

func cosigned(stamp, text []byte) []byte {
	return []byte(fmt.Sprintf("cosignature/v1\ntime %d\n%s", binary.BigEndian.Uint64(stamp), text))
}

func (c cosigner) Verify(text, signature []byte) bool {
	return len(signature) == 72 && ed25519.Verify(c.public, cosigned(signature, text), signature[8:])
}

func (c cosigner) Sign(text []byte) ([]byte, error) {
	stamp := binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()))
	return append(stamp, ed25519.Sign(c.private, cosigned(stamp, text))...), nil
}

// ---- A log

type history []tlog.Hash

func (h history) ReadHashes(indexes []int64) (hashes []tlog.Hash, err error) {
	for _, index := range indexes {
		hashes = append(hashes, h[index])
	}
	return hashes, nil
}

func historyOf(name string) (h history) {
	for n := int64(0); n < 300; n++ {
		h = append(h, must(tlog.StoredHashes(n, []byte(fmt.Sprint(name, n)), h))...)
	}
	return h
}

func logKeys() (private, public string) {
	private, public, _ = note.GenerateKey(bytes.NewReader(make([]byte, 32)), logName)
	return private, public
}

func submit(address, witnessKey string) {
	private, _ := logKeys()
	parts := strings.SplitN(witnessKey, "+", 3)
	witness := note.VerifierList(cosigner{name: parts[0], public: must(base64.StdEncoding.DecodeString(parts[2]))[1:]})
	add := func(h history, from, to int64, wanted string) string {
		text := fmt.Sprintf("%s\n%d\n%s\n", logName, to, must(tlog.TreeHash(to, h)))
		signed := string(must(note.Sign(&note.Note{Text: text}, must(note.NewSigner(private)))))
		body := fmt.Sprintf("old %d\n", from)
		if from > 0 {
			for _, hash := range must(tlog.ProveTree(to, from, h)) {
				body += hash.String() + "\n"
			}
		}
		status, answer := ask(address, "POST", "/api/v1/witness/add-checkpoint", body+"\n"+signed)
		expect(wanted, status)
		if status == "200" {
			must(note.Open([]byte(signed+answer), witness))
		}
		return answer
	}
	honest, forged, size := historyOf("honest"), historyOf("forged"), int64(0)
	for _, next := range []int64{1, 2, 3, 7, 8, 8, 100, 256, 257} {
		add(honest, size, next, "200")
		size = next
		add(forged, size, size, "422")
		add(forged, size, size+9, "422")
		expect(fmt.Sprintln(size), add(honest, 0, 300, "409"))
	}
	_, newest := ask(address, "GET", fmt.Sprintf("/api/v1/witness/%x/checkpoint", sha256.Sum256([]byte(logName))), "")
	fmt.Println("cosigned", treeOf(must(note.Open([]byte(newest), witness))).N)
}

// ---- A witness

func decide(body, logKey string, last *tlog.Tree, signer cosigner) (int, string) {
	head, text, _ := strings.Cut(body, "\n\n")
	signed, err := open(text, logKey)
	if err != nil {
		return 403, ""
	}
	lines, tree := strings.Split(head, "\n"), treeOf(signed)
	if lines[0] != fmt.Sprint("old ", last.N) || (tree.N == last.N && tree.Hash != last.Hash) {
		return 409, fmt.Sprintln(last.N)
	}
	var proof tlog.TreeProof
	for _, line := range lines[1:] {
		proof = append(proof, must(tlog.ParseHash(line)))
	}
	if last.N > 0 && tlog.CheckTree(proof, tree.N, tree.Hash, last.N, last.Hash) != nil {
		return 422, ""
	}
	*last = tree
	return 200, string(must(note.Sign(&note.Note{Text: signed.Text}, signer))[len(signed.Text)+1:])
}

func serve(logKey string) {
	private := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	signer := cosigner{"example.com/go-witness", private.Public().(ed25519.PublicKey), private}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	typed := base64.StdEncoding.EncodeToString(append([]byte{4}, signer.public...))
	fmt.Printf("%s+%08x+%s http://%s/\n", signer.name, signer.KeyHash(), typed, listener.Addr())
	var last tlog.Tree
	for {
		conn := must(listener.Accept())
		in, length := bufio.NewReader(conn), 0
		request, _ := in.ReadString('\n')
		for line := request; len(line) > 2; line, _ = in.ReadString('\n') {
			fmt.Sscanf(strings.ToLower(line), "content-length: %d", &length)
		}
		body := make([]byte, length)
		if _, err := io.ReadFull(in, body); err == nil && strings.HasPrefix(request, "POST /add-checkpoint ") {
			status, answer := decide(string(body), logKey, &last, signer)
			fmt.Fprintf(conn, "HTTP/1.1 %d -\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", status, len(answer), answer)
		}
		conn.Close()
	}
}

func main() {
	switch arguments := os.Args[2:]; os.Args[1] {
	case "tiles":
		readTiles(tiled{arguments[0], arguments[1]}, arguments[2])
	case "key":
		_, public := logKeys()
		fmt.Println(public)
	case "log":
		submit(arguments[0], arguments[1])
	case "witness":
		serve(arguments[0])
	}
}
