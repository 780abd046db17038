package com.example.billing;

import io.blockdb.hibernate.EntityHistory;
import io.blockdb.records.ChangeQuery;
import jakarta.persistence.EntityManager;
import java.math.BigDecimal;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Controller;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.ui.Model;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;

@Controller
class InvoiceController {
    private final InvoiceRepository repository;
    private final EntityManager entityManager;
    private final EntityHistory history;

    InvoiceController(InvoiceRepository repository, EntityManager entityManager, EntityHistory history) {
        this.repository = repository;
        this.entityManager = entityManager;
        this.history = history;
    }

    @GetMapping("/")
    String list(Model model) {
        model.addAttribute("invoices", repository.findAll());
        return "invoices";
    }

    @PostMapping("/invoices")
    @Transactional
    String save(
            @RequestParam long id,
            @RequestParam String customer,
            @RequestParam BigDecimal amount,
            @RequestParam(defaultValue = "") String reason) {
        history.setReason(entityManager, reason);
        Invoice invoice = new Invoice(id, customer, amount);
        repository.findById(id).ifPresent(stored -> invoice.getLines().addAll(stored.getLines()));
        repository.save(invoice);
        return "redirect:/";
    }

    @PostMapping("/invoices/{id}/lines")
    @Transactional
    String addLine(@PathVariable long id, @RequestParam String article, @RequestParam int pieces) {
        repository.findById(id).orElseThrow().getLines().add(new Invoice.Line(article, pieces));
        return "redirect:/";
    }

    @PostMapping("/invoices/{id}/delete")
    String delete(@PathVariable long id) {
        repository.deleteById(id);
        return "redirect:/";
    }

    @GetMapping("/invoices/{id}/history")
    String history(@PathVariable long id, @RequestParam(required = false) String cursor, Model model) {
        ChangeQuery page = ChangeQuery.all().after(cursor);
        model.addAttribute("history", history.changes(Invoice.class, id, page));
        return "history";
    }

    @GetMapping(path = "/receipts/{table}", produces = "application/json")
    ResponseEntity<String> receipt(@PathVariable String table, @RequestParam String key, @RequestParam long entry) {
        return ResponseEntity.of(history.records(table).receipt(key, entry));
    }
}
