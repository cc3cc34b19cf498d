package org.flotilladb.region.client.read;

import java.util.List;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads.Page;

/**
 * The response to a scan that asks the Store for more than its rows.
 *
 * @param page the key at which the scan continues, and the rows unless a program has received them
 * @param result of the program, or null if the Store has run none
 * @param referenced some of the rows to which the rows of the page refer, in the order of the page
 */
public record PushdownPage(Page page, byte[] result, List<Pair> referenced) {}
