package org.flotilladb.region.runtime;

import java.util.NoSuchElementException;

/** See {@link KvReader.KvCursor#EMPTY}. */
final class EmptyCursor implements KvReader.KvCursor {
    @Override
    public boolean seek(byte[] key) {
        return false;
    }

    @Override
    public boolean seekBefore(byte[] key) {
        return false;
    }

    @Override
    public boolean next() {
        return false;
    }

    @Override
    public boolean previous() {
        return false;
    }

    @Override
    public byte[] key() {
        throw new NoSuchElementException();
    }

    @Override
    public byte[] value() {
        throw new NoSuchElementException();
    }

    @Override
    public void close() {}
}
