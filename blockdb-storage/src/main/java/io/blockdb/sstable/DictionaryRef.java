package io.blockdb.sstable;

/**
 * An element of the list of dictionaries in an SSTable's properties.
 *
 * @param largestSequence the highest sequence among the file's values that are coded with the dictionary
 * @param frame the location of the file's copy of the dictionary
 */
record DictionaryRef(DictionaryId id, long largestSequence, FrameRef frame) {}
