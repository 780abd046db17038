package com.example.tagged;

import com.example.billing.Invoice;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import java.util.Set;

/** It is outside of the application's package, so that Spring does not find it. */
@Entity
public class TaggedInvoice extends Invoice {
    @ElementCollection
    private Set<String> tags;
}
