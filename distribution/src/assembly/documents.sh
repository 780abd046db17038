# documents.sh TARGET: copies the documents for the distribution. A link to source code, which is not packaged, becomes its text.
set -e
target=$1
cd "$(dirname "$0")/../../.."
rm -rf "$target"
for file in *.md docs/*.md docs/*/*.md docs/*/*/*.md clients/*/README.md; do
    mkdir -p "$target/$(dirname "$file")"
    sed -E 's,\[([^]]*)\]\((\.\./)*(blockdb-[a-z]+|benchmarks|distribution|examples|system-tests|test-support)(/[^)]*)?\),\1,g' "$file" >"$target/$file"
done
